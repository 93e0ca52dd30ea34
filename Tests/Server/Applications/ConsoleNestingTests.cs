using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using Microsoft.AspNetCore.Builder;

namespace Throttle.Tests.Server.Applications;

/// <summary>The innermost convention decides whether the console is open, however the application nests its groups.</summary>
public sealed class ConsoleNestingTests
{
    private static readonly AuthorizationPolicy Operators = new AuthorizationPolicyBuilder().RequireRole("operator").Build();

    private static readonly Convention[] Conventions =
    [
        new("none", Effect.None, _ => { }),
        new("anonymous", Effect.Opens, builder => builder.AllowAnonymous()),
        new("name", Effect.Authorizes, builder => builder.RequireAuthorization("Operators")),
        new("policy", Effect.Authorizes, builder => builder.RequireAuthorization(Operators)),
        new("builder", Effect.Authorizes, builder => builder.RequireAuthorization(policy => policy.RequireRole("operator"))),
        new("attribute", Effect.Authorizes, builder => builder.RequireAuthorization(new OperatorAttribute())),
        new("bare-policy", Effect.AddsRequirement, builder => builder.WithMetadata(Operators)),
        new("bare-requirement", Effect.AddsRequirement, builder => builder.WithMetadata(new OperatorRequirement())),
    ];

    private static readonly Convention[] FinallyConventions =
    [
        new("last-anonymous", Effect.Opens, builder => AddFinally(builder, new AllowAnonymousAttribute())),
        new("last-name", Effect.Authorizes, builder => AddFinally(builder, new AuthorizeAttribute("Operators"))),
    ];

    private enum Effect
    {
        None,
        Opens,
        Authorizes,
        AddsRequirement,
    }

    public static TheoryData<string> Names => [.. Conventions.Select(convention => convention.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Console_InTwoGroups_FollowsTheInnermostConvention(string own)
    {
        var nestings = NestingsAround(Conventions.Single(convention => convention.Name == own));
        await using var app = new ConsoleApplication { Map = web => nestings.ForEach(nesting => Map(web, nesting)) };
        await app.StartAsync(user: null);

        Assert.Empty(await FindWrongAnswersAsync(app, nestings, statusUnderPolicy: 401));
        await LogInAsync(app, "customer");
        Assert.Empty(await FindWrongAnswersAsync(app, nestings, statusUnderPolicy: 403));
        await LogInAsync(app, "olga");
        Assert.Empty(await FindWrongAnswersAsync(app, nestings, statusUnderPolicy: 200));
    }

    [Theory]
    [InlineData("none", "last-anonymous", "name", true)]
    [InlineData("last-anonymous", "none", "policy", true)]
    [InlineData("last-anonymous", "attribute", "none", true)]
    [InlineData("last-anonymous", "name", "bare-requirement", true)]
    [InlineData("anonymous", "none", "last-name", true)]
    [InlineData("anonymous", "last-name", "none", true)]
    [InlineData("last-anonymous", "none", "last-name", true)]
    [InlineData("last-anonymous", "name", "anonymous", false)]
    [InlineData("none", "last-name", "anonymous", false)]
    [InlineData("none", "name", "last-anonymous", false)]
    public async Task Console_UnderFinallyConventions_KeepsItsOwnChoice(string outer, string inner, string own, bool isProtected)
    {
        var known = Conventions.Concat(FinallyConventions).ToDictionary(convention => convention.Name, StringComparer.Ordinal);
        await using var app = new ConsoleApplication { Map = web => Map(web, [known[outer], known[inner], known[own]]) };
        await app.StartAsync(user: null);
        var path = $"/{outer}/{inner}/{own}/v1/rules";

        using var ofVisitor = await app.SendAsync("GET", path);
        await LogInAsync(app, "customer");
        using var ofCustomer = await app.SendAsync("GET", path);
        await LogInAsync(app, "olga");
        using var ofOperator = await app.SendAsync("GET", path);

        int[] expected = isProtected ? [401, 403, 200] : [200, 200, 200];
        Assert.Equal(expected, new[] { ofVisitor, ofCustomer, ofOperator }.Select(answer => (int)answer.StatusCode));
    }

    private static void AddFinally(IEndpointConventionBuilder builder, object metadata) =>
        builder.Finally(endpoint => endpoint.Metadata.Add(metadata));

    /// <summary>The outermost group needs one convention of each effect, because only its presence counts.</summary>
    private static List<Convention[]> NestingsAround(Convention own) =>
    [
        .. from outer in Conventions.DistinctBy(convention => convention.Effect)
           from inner in Conventions
           select new[] { outer, inner, own },
    ];

    private static void Map(WebApplication web, Convention[] nesting)
    {
        var outer = web.MapGroup(nesting[0].Name);
        var inner = outer.MapGroup(nesting[1].Name);
        nesting[0].Apply(outer);
        nesting[1].Apply(inner);
        nesting[2].Apply(inner.MapThrottleConsole(nesting[2].Name));
    }

    private static async Task LogInAsync(ConsoleApplication app, string user)
    {
        using var form = new FormUrlEncodedContent([new("user", user)]);
        using var answer = await app.Client.PostAsync("/login", form);
        answer.EnsureSuccessStatusCode();
    }

    private static async Task<List<string>> FindWrongAnswersAsync(
        ConsoleApplication app, List<Convention[]> nestings, int statusUnderPolicy)
    {
        var wrong = new List<string>();
        foreach (var nesting in nestings)
        {
            var prefix = string.Join('/', nesting.Select(convention => convention.Name));
            var expected = ExpectedStatusOf(nesting, statusUnderPolicy);
            using var answer = await app.SendAsync("GET", $"/{prefix}/v1/rules");
            if ((int)answer.StatusCode != expected)
            {
                wrong.Add($"{prefix}: {(int)answer.StatusCode}, not {expected}");
            }
        }

        return wrong;
    }

    private static int ExpectedStatusOf(Convention[] nesting, int statusUnderPolicy)
    {
        var effects = nesting.Select(convention => convention.Effect).ToList();
        if (effects.LastOrDefault(effect => effect != Effect.None) == Effect.Opens)
        {
            return 200;
        }

        return effects.Contains(Effect.Authorizes) ? statusUnderPolicy : 403;
    }

    private sealed record Convention(string Name, Effect Effect, Action<IEndpointConventionBuilder> Apply);

    private sealed class OperatorRequirement : IAuthorizationRequirementData
    {
        public IEnumerable<IAuthorizationRequirement> GetRequirements() => [new RolesAuthorizationRequirement(["operator"])];
    }

    private sealed class OperatorAttribute : AuthorizeAttribute, IAuthorizationRequirementData
    {
        public IEnumerable<IAuthorizationRequirement> GetRequirements() => new OperatorRequirement().GetRequirements();
    }
}
