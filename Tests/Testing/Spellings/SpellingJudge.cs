namespace Throttle.Testing.Spellings;

/// <summary>Learns from a real backend which handler each spelling reaches, and then checks a limit by the handlers' own counts.</summary>
public sealed class SpellingJudge
{
    /// <summary>The permits that each limited handler has.</summary>
    public const int Limit = 5;

    private const int FewestSpellings = 20;

    private readonly SiteHandler[] _limited;
    private readonly SiteHandler[] _others;
    private readonly ILookup<string?, string> _lines;

    private SpellingJudge(IReadOnlyList<SiteHandler> handlers, ILookup<string?, string> lines)
    {
        _limited = [.. handlers.Where(handler => handler.IsLimited)];
        _others = [.. handlers.Where(handler => !handler.IsLimited)];
        _lines = lines;
    }

    /// <summary>The number of spellings that reached each handler, for the output of a test.</summary>
    public string Summary
    {
        get
        {
            var reached = _limited.Concat(_others).Select(handler => $"{handler.Name} {_lines[handler.Name].Count()}");
            return $"{_lines.Sum(lines => lines.Count())} spellings reached: {string.Join(", ", reached)}";
        }
    }

    /// <summary>Sends all spellings to a site that has no limit. Fails if too few reach one of the handlers.</summary>
    public static async Task<SpellingJudge> LearnAsync(SiteClient site, IReadOnlyList<SiteHandler> handlers)
    {
        ArgumentNullException.ThrowIfNull(site);
        ArgumentNullException.ThrowIfNull(handlers);
        var generated = handlers.SelectMany(handler => PathSpellings.Of(handler.Method, handler.Path));
        string[] lines = [.. generated.Distinct(StringComparer.Ordinal)];
        var before = await Task.WhenAll(handlers.Select(handler => site.CountRunsAsync(handler.Name)));
        var answers = await site.SendAllAsync(lines);
        var reached = lines.Index().ToLookup(line => answers[line.Index].Handler, line => line.Item, StringComparer.Ordinal);
        foreach (var (i, handler) in handlers.Index())
        {
            var own = reached[handler.Name].ToList();
            Assert.Contains(handler.Line, own, StringComparer.Ordinal);
            Assert.True(own.Count >= FewestSpellings, $"Only {own.Count} spellings reached {handler.Name}.");

            // The header names every run, so the later checks can tell which spelling caused one.
            Assert.Equal(before[i] + own.Count, await site.CountRunsAsync(handler.Name));
        }

        return new(handlers, reached);
    }

    /// <summary>Checks both bounds of the limits, and returns a sentence for each fault.</summary>
    /// <param name="site">The same site with limits.</param>
    /// <param name="renew">Gives all permits back.</param>
    public async Task<List<string>> FindFaultsAsync(SiteClient site, Func<Task> renew)
    {
        ArgumentNullException.ThrowIfNull(site);
        ArgumentNullException.ThrowIfNull(renew);
        await renew();
        var faults = await FindEscapesAsync(site);
        faults.AddRange(await FindRefusedNeighboursAsync(site));
        var most = _limited.Max(handler => _lines[handler.Name].Count());
        for (var first = 0; first < most; first += Limit)
        {
            await renew();
            foreach (var handler in _limited)
            {
                faults.AddRange(await FindMiscountAsync(site, handler, first));
            }
        }

        return faults;
    }

    /// <summary>Spends the limits by plain requests, and returns a sentence for each spelling that a limit then does not refuse.</summary>
    public async Task<List<string>> FindEscapesAsync(SiteClient site)
    {
        ArgumentNullException.ThrowIfNull(site);
        var faults = new List<string>();
        foreach (var handler in _limited)
        {
            await site.SendAllAsync([.. Enumerable.Repeat(handler.Line, Limit)]);
            var before = await site.CountRunsAsync(handler.Name);
            string[] lines = [.. _lines[handler.Name]];
            var answers = await site.SendAllAsync(lines);
            var escapes = lines.Zip(answers).Where(sent => sent.Second.Status != 429).ToList();
            faults.AddRange(escapes.Select(sent => $"'{sent.First}' got past the limit of {handler.Name}, with {sent.Second.Status}."));
            Assert.Equal(before + escapes.Count(sent => sent.Second.Handler is not null), await site.CountRunsAsync(handler.Name));
        }

        return faults;
    }

    private async Task<List<string>> FindRefusedNeighboursAsync(SiteClient site)
    {
        var faults = new List<string>();
        foreach (var handler in _others)
        {
            var before = await site.CountRunsAsync(handler.Name);
            string[] lines = [.. _lines[handler.Name]];
            var answers = await site.SendAllAsync(lines);
            var refused = lines.Zip(answers).Where(sent => sent.Second.Handler != handler.Name).ToList();
            faults.AddRange(refused.Select(sent => $"'{sent.First}' no longer reaches {handler.Name}, but gets {sent.Second.Status}."));
            Assert.Equal(before + lines.Length - refused.Count, await site.CountRunsAsync(handler.Name));
        }

        return faults;
    }

    /// <summary>Spends a whole limit by spellings. If each takes one permit, all run, and a plain request then does not.</summary>
    private async Task<string[]> FindMiscountAsync(SiteClient site, SiteHandler handler, int first)
    {
        string[] chosen = [.. _lines[handler.Name].Skip(first).Take(Limit)];
        if (chosen.Length == 0)
        {
            return [];
        }

        var before = await site.CountRunsAsync(handler.Name);
        await site.SendAllAsync([.. chosen, .. Enumerable.Repeat(handler.Line, Limit - chosen.Length)]);
        var (status, _) = await site.SendAsync(handler.Line);
        var runs = await site.CountRunsAsync(handler.Name) - before;
        if (runs == Limit && status == 429)
        {
            return [];
        }

        return [$"{handler.Name} ran {runs} times for '{string.Join("', '", chosen)}' and a plain request, which got {status}."];
    }
}
