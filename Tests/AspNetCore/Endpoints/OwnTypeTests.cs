using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Throttle.Core.Rules;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>Texts that an application's own type reads as one value have one key.</summary>
public sealed class OwnTypeTests
{
    [Theory]
    [InlineData("/Catalog/Shirt", "Small", "s", "petite", "Large")]
    [InlineData("/shirts", "Small", "s", "petite", "Large")]
    [InlineData("/Catalog/Ticket", "T-7", "007", "tt-7", "T-8")]
    [InlineData("/tickets", "T-7", "007", "tt-7", "T-8")]
    [InlineData("/records", "7", "007", "+7", "8")]
    [InlineData("/wrappers", "T-7", "007", "tt-7", "T-8")]
    [InlineData("/classes", "2027-01-02", "2027-1-2", "01-02-2027", "2027-01-03")]
    [InlineData("/versions", "1.2", "01.2", "1.002", "1.2.0")]
    public async Task Texts_OfOneValue_AreOneKey(string path, string plain, string second, string third, string other)
    {
        Rule[] rules = [Twice("path", "/**", "path"), Twice("path", $"{path}/{{id}}", "id"), Twice("path", $"{path}/{plain}")];
        foreach (var rule in rules)
        {
            await using var app = await StartAsync(rule, Map);

            var statuses = await app.AskAsync($"{path}/{second}", $"{path}/{plain}", $"{path}/{third}", $"{path}/{other}");

            Assert.Equal("200 200 429 200", statuses);
            app.AssertLogged(null);
        }
    }

    [Theory]
    [InlineData("/secrets", "200")]
    [InlineData("/faulty", "200")]
    [InlineData("/tickets", "400")]
    public async Task Texts_ThatTheTypeCannotWriteOrRead_KeepTheirKeys(string path, string status)
    {
        await using var app = await StartAsync(Twice("path", $"{path}/{{id}}", "id"), Map);

        var statuses = await app.AskAsync($"{path}/a", $"{path}/b", $"{path}/c", $"{path}/a", $"{path}/a");

        Assert.Equal($"{status} {status} {status} {status} 429", statuses);
    }

    [Fact]
    public async Task Plan_InACaseThatTheTypeIgnores_Holds()
    {
        var plans = new Plans("id", [new("t-7", LimitBy.SlidingLog("one", 1, "1h").Limit)]);
        await using var app = await StartAsync(Twice("path", "/tickets/{id}", "id") with { Plans = plans }, Map);

        Assert.Equal("200 429 429", await app.AskAsync("/tickets/T-7", "/tickets/T-7", "/tickets/7"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/tickets/8"));
    }

    [Fact]
    public async Task Wildcard_ThatTheTypeWouldRespell_DrawsNoWarning()
    {
        await using var app = await StartAsync(Twice("path", "/slugs/{id}", "id"), Map);

        Assert.Equal("200 200 429", await app.AskAsync("/slugs/ab", "/slugs/a-b", "/slugs/a--b"));
        app.AssertLogged(null);
    }

    [Theory]
    [InlineData("/t/*/invoices/{id}", "id", true)]
    [InlineData("/t/*/invoices/in_7", "ip", true)]
    [InlineData("/t/**", "path", true)]
    [InlineData("/t/{tenant}/invoices/{id}", "tenant", false)]
    [InlineData("/t/*/invoices/*", "ip", false)]
    [InlineData("/tickets/*", "path", false)]
    public async Task Type_ThatWritesNoValue_IsNamedOnceIfARuleDependsOnIt(string pattern, string key, bool isNamed)
    {
        await using var app = await StartAsync(Twice("path", pattern, key), Map);

        Assert.Equal("200 200", await app.AskAsync("/t/a/invoices/in_7", "/t/a/invoices/in_007"));
        app.AssertLogged(isNamed ? "Give the type a ToString" : null);
    }

    [Fact]
    public async Task Type_ThatWritesNoValue_IsNamedUnderTheRuleOfItsEndpoint()
    {
        var rule = LimitBy.SlidingLog("named", 2, "1h", "path") with { OnlyByName = true };
        await using var app = await StartAsync(rule, app => app.MapGet("/pay/{id}", (Invoice id) => "in").RequireThrottle("named"));

        Assert.Equal("200", await app.AskAsync("/pay/in_7"));
        app.AssertLogged("Give the type a ToString");
    }

    [Theory]
    [InlineData("/bound/{id}", "200 200 200", "add a constraint such as {id:int}")]
    [InlineData("/bound/{id:int}", "200 200 429", null)]
    public async Task Type_ThatOnlyABinderReads_IsNamedUntilAConstraintGivesItOneKey(string route, string statuses, string? warning)
    {
        await using var app = await StartAsync(Twice("path", "/bound/{id}", "id"), app => app.MapGet(route, (Bound id) => id.Text));

        Assert.Equal(statuses, await app.AskAsync("/bound/7", "/bound/007", "/bound/+7"));
        app.AssertLogged(warning);
    }

    private static void Map(WebApplication app)
    {
        app.MapGet("/tickets/{id}", (TicketId id) => $"{id}");
        app.MapGet("/versions/{id}", (Version id) => $"{id}");
        app.MapGet("/records/{id}", (OrderId id) => "in");
        app.MapGet("/wrappers/{id}", (Wrapper id) => "in");
        app.MapGet("/t/{tenant}/invoices/{id}", (Invoice id) => "in");
        app.MapGet("/classes/{id}", (Day id) => "in");
        app.MapGet("/secrets/{id}", (Secret id) => "in");
        app.MapGet("/slugs/{id}", (Slug id) => "in");
        app.MapGet("/faulty/{id}", (Faulty id) => "in");
    }

    private readonly record struct OrderId(int Value)
    {
        public static bool TryParse(string text, out OrderId id)
        {
            var isNumber = int.TryParse(text, CultureInfo.InvariantCulture, out var number);
            id = new(number);
            return isNumber;
        }
    }

    private readonly record struct Wrapper(TicketId Ticket)
    {
        public static bool TryParse(string text, out Wrapper wrapper)
        {
            var isTicket = TicketId.TryParse(text, CultureInfo.InvariantCulture, out var ticket);
            wrapper = new(ticket);
            return isTicket;
        }
    }

    private readonly record struct Invoice(int Number)
    {
        public static bool TryParse(string text, out Invoice invoice)
        {
            var number = 0;
            var isValid = text is ['i', 'n', '_', .. var digits] && int.TryParse(digits, CultureInfo.InvariantCulture, out number);
            invoice = new(number);
            return isValid;
        }
    }

    private sealed record Bound(string Text)
    {
        public static ValueTask<Bound?> BindAsync(HttpContext context) => new(new Bound($"{context.Request.RouteValues["id"]}"));
    }

    private sealed class Day(DateOnly date)
    {
        public static bool TryParse(string text, IFormatProvider provider, out Day day)
        {
            var isDate = DateOnly.TryParse(text, provider, out var date);
            day = new(date);
            return isDate;
        }

        public override string ToString() => $"{date}";
    }

    private sealed record Secret(string Text)
    {
        public static bool TryParse(string text, out Secret secret)
        {
            secret = new(text);
            return true;
        }

        public override string ToString() => "hidden";
    }

    private sealed record Slug(string Text) : IParsable<Slug>
    {
        static Slug IParsable<Slug>.Parse(string s, IFormatProvider? provider) => throw new NotSupportedException();

        static bool IParsable<Slug>.TryParse(string? s, IFormatProvider? provider, out Slug result)
        {
            result = new(string.Concat((s ?? "").Where(char.IsLetter)));
            return true;
        }

        public override string ToString() => Text;
    }

    private sealed record Faulty(string Text)
    {
        public static bool TryParse(string text, out Faulty faulty)
        {
            faulty = new(text);
            return true;
        }

        public override string ToString() => throw new InvalidOperationException();
    }
}
