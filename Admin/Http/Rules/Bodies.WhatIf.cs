using System.Text.Json.Serialization;

namespace Throttle.Server.Http;

/// <content>Bodies about recorded traffic under other rules.</content>
internal static partial class Bodies
{
    /// <summary>The files of a comparison.</summary>
    /// <param name="Log">An access log as throttle replay reads it, at most 256 MiB. It may be compressed with gzip, and have up to 2 GiB when it is unpacked.</param>
    /// <param name="Rules">The edited rules as YAML, at most 16 MiB.</param>
    public sealed record WhatIfForm(string Log, string Rules);

    /// <summary>One step of a comparison.</summary>
    /// <param name="Progress">The finished part of the work, 0 to 1.</param>
    /// <param name="Report">The result; only the last step has it.</param>
    /// <param name="Fault">The reason why there is no result; only the last step has it.</param>
    public sealed record WhatIfStep(
        double Progress,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] WhatIfReport? Report = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Fault = null);

    /// <summary>The decisions of the rules in force and of the edited rules about the same traffic.</summary>
    /// <param name="Warnings">The rules about which the report says nothing, because no line has their attributes.</param>
    /// <param name="Lines">The number of lines in the log.</param>
    /// <param name="Unread">The number of lines that could not be read.</param>
    /// <param name="FirstUnread">The first line that could not be read, and why.</param>
    /// <param name="First">The instant of the first request, in seconds since 1970.</param>
    /// <param name="Last">The instant of the last request, in seconds since 1970.</param>
    /// <param name="Before">The requests under the rules in force.</param>
    /// <param name="After">The requests under the edited rules.</param>
    /// <param name="Rules">The decisions of each rule.</param>
    /// <param name="Winners">The keys that are refused less often than now, at most 20. The largest difference comes first.</param>
    /// <param name="Losers">The keys that are refused more often than now, at most 20. The largest difference comes first.</param>
    public sealed record WhatIfReport(
        IReadOnlyList<string> Warnings,
        long Lines,
        long Unread,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? FirstUnread,
        decimal First,
        decimal Last,
        WhatIfCounts Before,
        WhatIfCounts After,
        IReadOnlyList<WhatIfRule> Rules,
        IReadOnlyList<WhatIfKey> Winners,
        IReadOnlyList<WhatIfKey> Losers);

    /// <summary>Numbers of requests or decisions.</summary>
    /// <param name="Allowed">Those that were allowed.</param>
    /// <param name="Refused">Those that were refused. For a rule in the mode shadow: those that it would refuse.</param>
    public sealed record WhatIfCounts(long Allowed, long Refused);

    /// <summary>The decisions of one rule.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Before">The decisions now; null for a new rule.</param>
    /// <param name="After">The decisions after the edit; null for a removed rule.</param>
    public sealed record WhatIfRule(string Rule, WhatIfCounts? Before, WhatIfCounts? After);

    /// <summary>A key that is refused more or less often than now.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The key.</param>
    /// <param name="Before">The refusals now.</param>
    /// <param name="After">The refusals after the edit.</param>
    public sealed record WhatIfKey(string Rule, string Key, long Before, long After);
}
