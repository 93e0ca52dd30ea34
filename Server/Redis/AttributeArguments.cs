using System.Text;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Server.Clocks;
using Throttle.Server.Http;

namespace Throttle.Server.Redis;

/// <summary>
/// Reads <c>ATTR name value [name value …] [COST n] [WAIT ms] [ID id] [AT seconds]</c>, a request by attributes. The argument after <c>ATTR</c> is
/// always a name. Attributes called cost or wait are therefore possible, too: <c>ATTR user 42 ATTR cost 7</c>.
/// </summary>
internal readonly record struct AttributeArguments(ThrottleRequest Request, DateTimeOffset? At)
{
    /// <summary>The value of <c>PAID-BY</c> in a refund, or null.</summary>
    public string? PaidBy { get; init; }

    /// <summary>Whether the command has attributes instead of a rule and a key.</summary>
    public static bool AreNamed(RespParser arguments) => Ascii.EqualsIgnoreCase(arguments[1], "ATTR"u8);

    /// <summary>Reads the attributes, and checks the same limits as the HTTP API.</summary>
    /// <param name="arguments">A command whose second argument is <c>ATTR</c>.</param>
    /// <param name="mayWait">Whether the command supports <c>WAIT</c>.</param>
    /// <param name="mayBePast">Whether the command supports <c>AT</c>.</param>
    /// <param name="trailing">The number of arguments at the end that the command reads itself.</param>
    /// <param name="mayNamePayer">Whether the command supports <c>PAID-BY</c>.</param>
    /// <exception cref="RedisException">The syntax is wrong, or a value is out of range.</exception>
    public static AttributeArguments Read(RespParser arguments, bool mayWait, bool mayBePast, int trailing = 0, bool mayNamePayer = false)
    {
        var items = new List<(string Name, string Value)>();
        var read = new AttributeArguments(new ThrottleRequest(default), null);
        var isName = false;
        for (var i = 1; i < arguments.Count - trailing;)
        {
            if (!isName && Ascii.EqualsIgnoreCase(arguments[i], "ATTR"u8))
            {
                (isName, i) = (true, i + 1);
                continue;
            }

            if (i + 1 == arguments.Count - trailing)
            {
                throw new RedisException($"ERR syntax error: '{RedisText.Shown(arguments[i])}' has no value.");
            }

            if (mayNamePayer && !isName && Ascii.EqualsIgnoreCase(arguments[i], "PAID-BY"u8))
            {
                read = read with { PaidBy = RedisText.Of(arguments[i + 1], "PAID-BY") };
            }
            else if (isName || !read.TryOption(arguments[i], arguments[i + 1], mayWait, mayBePast, out read))
            {
                Add(items, arguments[i], arguments[i + 1]);
            }

            (isName, i) = (false, i + 2);
        }

        var attributes = AttributesBuilder.Create(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(items));
        return !isName ? read with { Request = read.Request with { Attributes = attributes } }
            : throw new RedisException("ERR syntax error: ATTR has no name and value.");
    }

    private bool TryOption(
        ReadOnlySpan<byte> word, ReadOnlySpan<byte> value, bool mayWait, bool mayBePast, out AttributeArguments read)
    {
        read = this;
        if (Ascii.EqualsIgnoreCase(word, "COST"u8))
        {
            read = this with { Request = Request with { Cost = RedisNumber.Read(value, "COST", 0, Limits.MaxPermits) } };
        }
        else if (mayWait && Ascii.EqualsIgnoreCase(word, "WAIT"u8))
        {
            var wait = RedisNumber.Read(value, "WAIT", 0, (long)ApiLimits.MaxWait.TotalMilliseconds);
            read = this with { Request = Request with { MaxWait = TimeSpan.FromMilliseconds(wait) } };
        }
        else if (Ascii.EqualsIgnoreCase(word, "ID"u8))
        {
            read = this with { Request = Request with { Id = new(RedisText.Of(value, "ID")) } };
        }
        else if (mayBePast && Ascii.EqualsIgnoreCase(word, "AT"u8))
        {
            read = this with { At = ReadInstant(value) };
        }
        else
        {
            return false;
        }

        return true;
    }

    public static DateTimeOffset ReadInstant(ReadOnlySpan<byte> value) => DecimalSeconds.TryParse(value, out var at)
        ? new DateTimeOffset(at, TimeSpan.Zero)
        : throw new RedisException($"ERR AT is '{RedisText.Shown(value)}'; use the field at of an answer, in seconds since 1970.");

    private static void Add(List<(string Name, string Value)> items, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var text = RedisText.Of(name, "attribute name");
        if (text.Length is 0 or > ApiLimits.MaxNameLength)
        {
            throw new RedisException($"ERR An attribute's name has {text.Length} characters; use 1 to {ApiLimits.MaxNameLength}.");
        }

        if (items.Count == ApiLimits.MaxAttributes)
        {
            throw new RedisException($"ERR There are more than {ApiLimits.MaxAttributes} attributes; use 1 to {ApiLimits.MaxAttributes}.");
        }

        foreach (var item in items)
        {
            if (string.Equals(item.Name, text, StringComparison.Ordinal))
            {
                throw new RedisException($"ERR Attribute '{RedisText.Shown(name)}' is given twice; give it once.");
            }
        }

        if (value.Length > ApiLimits.MaxValueBytes)
        {
            throw new RedisException(
                $"ERR Attribute '{RedisText.Shown(name)}' is {value.Length} bytes long; use 0 to {ApiLimits.MaxValueBytes}.");
        }

        items.Add((text, RedisText.Of(value, "attribute value")));
    }
}
