using System.Globalization;
using System.Text;
using Throttle.AspNetCore.Answers;
using Throttle.Core.Regions;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Regions;

/// <summary>Checks the page of an authenticated peer, and passes it to the buckets of this region.</summary>
internal sealed class PageReceiver(IRegionInbox inbox, RegionMeter meter, int maxKeyBytes)
{
    /// <summary>Returns either the answer or the problem.</summary>
    public async Task<(RegionAnswer? Answer, ApiProblem? Problem)> TakeAsync(RegionPage page, CancellationToken cancellationToken)
    {
        if (Check(page) is { } problem)
        {
            return (null, problem);
        }

        try
        {
            var receipt = await inbox.ReceiveAsync(page, cancellationToken).ConfigureAwait(false);
            meter.CountReceived(page.Region, receipt);
            return (new(inbox.Region, receipt.Through), null);
        }
        catch (RegionException e)
        {
            return (null, e.IsPassing ? new(503, "regions-busy", e.Message) : new(409, "regions-conflict", e.Message));
        }
    }

    /// <summary>Checks every number of a page, because it comes from another machine.</summary>
    private ApiProblem? Check(RegionPage page)
    {
        if (RegionLimits.RegionFault(page.Region) is not null)
        {
            return Invalid("region", $"'{page.Region}'", $"1 to {RegionLimits.MaxRegionLength} of the characters a-z, 0-9 and -");
        }

        if (page.Incarnation < 1 || page.After < 0 || page.Through < page.After)
        {
            return Invalid("through", page.Through, $"after ({page.After}) or more, with an incarnation of 1 or more");
        }

        if (page.Entries.Count > RegionLimits.MaxEntries)
        {
            return new ApiProblem(413, "too-many-entries", $"The page has {page.Entries.Count} entries; send at most {RegionLimits.MaxEntries} in a page.");
        }

        var last = page.After;
        for (var i = 0; i < page.Entries.Count; i++)
        {
            var entry = page.Entries[i];
            var path = string.Create(CultureInfo.InvariantCulture, $"entries[{i}].");
            if (Check(entry, path) is { } problem)
            {
                return problem;
            }

            if (entry.Version <= last || entry.Version > page.Through)
            {
                return Invalid($"{path}version", entry.Version, $"rising numbers above {last}, up to through ({page.Through})");
            }

            last = entry.Version;
        }

        return null;
    }

    private ApiProblem? Check(in RegionEntry entry, string path)
    {
        if (entry.Rule.Length is 0 or > RuleLimits.MaxIdLength)
        {
            return Invalid($"{path}rule", $"'{entry.Rule}'", "a rule's id");
        }

        if (Encoding.UTF8.GetByteCount(entry.Key) is var bytes && bytes > maxKeyBytes)
        {
            return new(400, "key-too-long", $"{path}key is {bytes} bytes long in UTF-8; use 0 to {maxKeyBytes}.") { Field = "key", Allowed = $"0 to {maxKeyBytes} bytes" };
        }

        (string Name, long Value, long Least, long Most, string Allowed)[] numbers =
        [
            ("count", entry.Count, 1, long.MaxValue, $"1 to {long.MaxValue}"),
            ("start", entry.Start, 0, long.MaxValue, "0 or more"),
            ("version", entry.Version, entry.Start, long.MaxValue, $"start ({entry.Start}) or more"),
            ("consumed", entry.Consumed, 0, long.MaxValue, "0 or more"),
            ("returned", entry.Returned, 0, entry.Consumed, $"0 to consumed ({entry.Consumed})"),
            ("outstanding", entry.Outstanding, 0, long.MaxValue, "0 or more"),
        ];
        foreach (var (name, value, least, most, allowed) in numbers)
        {
            if (value < least || value > most)
            {
                return Invalid(path + name, value, allowed);
            }
        }

        return null;
    }

    private static ApiProblem Invalid(string field, long value, string allowed) => Invalid(field, value.ToString(CultureInfo.InvariantCulture), allowed);

    private static ApiProblem Invalid(string field, string value, string allowed) => ApiProblem.InvalidField(field, value, allowed);
}
