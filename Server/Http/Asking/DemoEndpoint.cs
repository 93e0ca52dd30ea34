using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Streams;
using Throttle.Core.Limiters;

namespace Throttle.Server.Http;

/// <summary>
/// <c>GET /demo/stream</c>: a JSON array of any length, generated while it is sent, at the requested rate. It demonstrates a rate-limited
/// response, and that such a response needs no memory for its content.
/// </summary>
internal sealed class DemoEndpoint(TimeProvider clock)
{
    /// <summary>The most items in one response, which take about 6.7 GB.</summary>
    public const long MaxItems = 100_000_000;

    /// <summary>The endpoint's path, which is also the value of the attribute <c>path</c> for the rules.</summary>
    public const string Path = "/demo/stream";

    private const string Rates = "a size for each second such as 32KiB, or a rate such as 256KiB/s";
    private const int DefaultItems = 1_000;
    private const int ItemBytes = 32;

    /// <summary>Streams a JSON array at a limited rate</summary>
    /// <remarks>
    /// The array contains strings of 64 hexadecimal digits, which are generated while they are sent. Without rate and user, the client's
    /// speed is the only limit.
    /// </remarks>
    /// <param name="context">The request.</param>
    /// <param name="rate">The bytes for each second as a size, such as 32KiB, or as a rate, such as 256KiB/s; without it there is no limit.</param>
    /// <param name="burst">The most bytes at one instant, such as 1MiB; the bytes of one second by default. Allowed only with rate.</param>
    /// <param name="items">The number of items, 0 to 100000000; 1000 by default.</param>
    /// <param name="user">The user who pays for the response: each byte takes a permit by the node's rules for path /demo/stream and this
    /// user. All streams of a user share these permits. Not allowed with rate.</param>
    public IResult Stream(HttpContext context, string? rate, string? burst, string? items, string? user)
    {
        var result = Limit(TypedResults.Json(HexAsync(ReadItems(items), context.RequestAborted)), rate, burst, user);
        return HttpMethods.IsHead(context.Request.Method) ? TypedResults.Text("", "application/json; charset=utf-8") : result;
    }

    private IResult Limit(IResult result, string? rate, string? burst, string? user)
    {
        if (user is not null)
        {
            if (rate is not null || burst is not null)
            {
                throw new ApiProblemException(new ApiProblem(
                    400, "invalid-field", "user cannot be combined with rate or burst; use user for the shared rate of all streams of a user, which the node's rules set, or rate for this response alone.")
                {
                    Field = "user",
                });
            }

            if (Encoding.UTF8.GetByteCount(user) > ApiLimits.MaxKeyBytes)
            {
                throw Invalid("user", user, $"at most {ApiLimits.MaxKeyBytes} bytes of UTF-8");
            }

            return result.Throttle([("path", Path), ("user", user)]);
        }

        if (rate is null)
        {
            return burst is null ? result : throw Invalid("burst", burst, "burst only together with rate");
        }

        if (!Rate.TryParsePerSecond(rate, out var parsed, out var error))
        {
            throw Invalid("rate", rate, $"{Rates} ({error.TrimEnd('.')})");
        }

        return result.Throttle(parsed, burst is null ? null : ReadBurst(burst), clock);
    }

    private static long ReadBurst(string text) => Sizes.TryParse(text, out var bytes, out var error, min: 1)
        ? bytes
        : throw Invalid("burst", text, $"a size such as 1MiB ({error.TrimEnd('.')})");

    private static long ReadItems(string? text) => text is null ? DefaultItems
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var items) && items <= MaxItems ? items
        : throw Invalid("items", text, $"a whole number from 0 to {MaxItems}");

    /// <summary>Returns strings of hexadecimal digits, which are the same in every response.</summary>
    private static async IAsyncEnumerable<string> HexAsync(long count, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Task.CompletedTask.ConfigureAwait(false);
        var random = new Random(1);
        var bytes = new byte[ItemBytes];
        for (var i = 0L; i < count; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            random.NextBytes(bytes);
            yield return Convert.ToHexStringLower(bytes);
        }
    }

    private static ApiProblemException Invalid(string field, string value, string allowed) =>
        new(ApiProblem.InvalidField(field, $"'{value}'", allowed));
}
