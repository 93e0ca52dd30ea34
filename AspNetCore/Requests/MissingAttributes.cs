using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Rules.Patterns;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the rules that need an attribute which the requests of a source never have.</summary>
/// <remarks>A rule may be meant for other callers. So a warning needs a further sign, such as a matching path.</remarks>
internal sealed class MissingAttributes
{
    // Code may add an attribute to some requests only.
    private const int RequestsAsProof = 100;
    private const int MostRules = 1_000;
    private const int MostForOneRequest = 8;

    private static readonly string[] OtherHeaders = ["authorization", "cookie", "origin", "apikey", "api-key", "user-agent", "referer"];

    private readonly AttributeSource _source;
    private readonly SetupLog _log;
    private readonly Dictionary<string, Suspect> _named;
    private readonly Suspect[] _matched;
    private readonly Lazy<bool> _isOnlyUse;

    // Requests share the work on many rules. A lost update only repeats some of it.
    private int _next;

    public MissingAttributes(RuleSet rules, AttributeSource source, SetupLog log)
    {
        Rules = rules;
        _log = log;
        _source = source;
        var limits = rules.Rules.Where(rule => rule is { Mode: not RuleMode.Off, Limit: not QueueSpec }).Take(MostRules).ToList();
        var matching = limits.FindAll(rule => !rules.AsMatched(rule).OnlyByName);
        var ofRequests = matching.Where(rule => !RuleNames.IsForEnvoy(rule));
        _matched = [.. ofRequests.Select(rule => SuspectOf(rule, isNamed: false)).OfType<Suspect>()];
        var named = limits.Select(rule => SuspectOf(rule, isNamed: true)).OfType<Suspect>();
        _named = named.ToDictionary(suspect => suspect.Rule, StringComparer.Ordinal);
        _isOnlyUse = new(() => _matched.Length == matching.Count || !source.HasOtherCallers());
    }

    public RuleSet Rules { get; }

    /// <summary>Checks a request, and reports each such rule once.</summary>
    /// <param name="request">The request's attributes.</param>
    /// <param name="headers">Its headers; null if they are unknown.</param>
    /// <param name="asked">The rules that it asks. Null stands for all that match.</param>
    public void Check(in Attributes request, IHeaderDictionary? headers, ReadOnlySpan<string?> asked)
    {
        foreach (var rule in asked)
        {
            if (rule is not null)
            {
                Check(_named.GetValueOrDefault(rule), request, headers);
                continue;
            }

            var first = _next;
            for (var i = 0; i < Math.Min(_matched.Length, MostForOneRequest); i++)
            {
                Check(_matched[(first + i) % _matched.Length], request, headers);
            }

            if (_matched.Length > MostForOneRequest)
            {
                _next = (first + MostForOneRequest) % _matched.Length;
            }
        }
    }

    private static bool IsHeader(string name) =>
        name.StartsWith("x-", StringComparison.OrdinalIgnoreCase) || OtherHeaders.Contains(name);

    private static bool IsMisspelled(string name, string? similar) =>
        similar is not null && string.Equals(LettersOf(name), LettersOf(similar), StringComparison.OrdinalIgnoreCase);

    private static string LettersOf(string name) => string.Concat(name.Where(char.IsLetterOrDigit));

    /// <summary>If some patterns of a path lack a name in braces that the rule needs, it returns the rule with only these.</summary>
    private Rule WithIncompletePatterns(Rule rule)
    {
        var needed = RuleView.ParametersOf(rule.Match).Intersect(RuleNames.RequiredBy(rule), StringComparer.Ordinal);
        if (needed.FirstOrDefault(name => !_source.Names.Contains(name)) is not { } parameter)
        {
            return rule;
        }

        return rule with { Match = [.. rule.Match.Select(Narrow)] };

        Condition Narrow(Condition condition)
        {
            if (condition.Kind != ConditionKind.Matches || !Spelling.IsPath(condition.Attribute))
            {
                return condition;
            }

            var lacking = condition.Patterns.Where(pattern => !new PathTemplate(pattern).Parameters.Contains(parameter)).ToList();
            return lacking.Count > 0 ? condition with { Patterns = [.. lacking] } : condition;
        }
    }

    private Suspect? SuspectOf(Rule rule, bool isNamed)
    {
        rule = isNamed ? rule : WithIncompletePatterns(rule);
        var asked = isNamed ? rule with { Match = [] } : rule;
        var parameters = RuleView.ParametersOf(rule.Match);
        var required = RuleNames.RequiredBy(asked).Except(parameters, StringComparer.Ordinal);
        string[] missing = [.. required.Where(name => !_source.Names.Contains(name))];

        // The warnings about the rule itself name a mistake in its spelling.
        if (missing.Length == 0 || RuleNames.Warnings(rule).Any())
        {
            return null;
        }

        var conditions = Spelling.Of(asked, IgnoredSpelling.Names | IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash).Match
            .Where(condition => condition.Kind == ConditionKind.Matches && _source.Names.Contains(condition.Attribute));
        return new(rule.Id, isNamed, missing, [.. conditions]);
    }

    private void Check(Suspect? suspect, in Attributes request, IHeaderDictionary? headers)
    {
        if (suspect is { IsCleared: false } && suspect.IsMeantFor(request) && !HasByAlias(suspect, request))
        {
            Judge(suspect, request, headers);
        }
    }

    /// <summary>Another path of the request may have a name in braces that its own lacks.</summary>
    private bool HasByAlias(Suspect suspect, Attributes request)
    {
        if (request.Aliases.IsEmpty)
        {
            return false;
        }

        var seen = Rules.AttributesFor(Rules.IndexOf(suspect.Rule), request);
        return suspect.Missing.Any(name => request.Find(name) is null && seen.Find(name) is not null);
    }

    private void Judge(Suspect suspect, Attributes request, IHeaderDictionary? headers)
    {
        if (suspect.NextMissing(name => request.Find(name) is not null || _source.HasNamed(name)) is not { } name)
        {
            suspect.TryClear();
            return;
        }

        var isProven = suspect.CountRequest() >= RequestsAsProof;
        var similar = Nearest.Of(name, request.Select(attribute => attribute.Name).Concat(_source.Names));
        var isShown = headers?.ContainsKey(name) == true || IsMisspelled(name, similar);
        var isMissing = isProven || !_source.MayAdd(name);
        var isMistake = isShown || (isMissing && IsLikely(suspect, name) && !_source.HasUnknownNames());
        if (isMistake && suspect.TryClear())
        {
            var effect = suspect.IsNamed ? "counts these requests together" : "limits none of these requests";
            var hint = similar is null ? "" : $" Did you mean '{ShownText.Of(similar)}'?";
            _log.Warn($"The rule '{suspect.Rule}' {effect}, because they lack the attribute '{name}'; {_source.FixOf(name)}.{hint}");
        }
        else if (isMissing && !isMistake)
        {
            _log.Inform($"The rule '{suspect.Rule}' limits no HTTP requests here, because they lack the attribute '{name}'. "
                + $"If it is meant for them: {_source.FixOf(name)}.");
        }

        if (isProven)
        {
            suspect.TryClear();
        }
    }

    private bool IsLikely(Suspect suspect, string name) =>
        suspect.IsNamed || suspect.HasConditions || IsHeader(name) || _isOnlyUse.Value;

    /// <summary>A rule that needs attributes which the settings do not provide.</summary>
    private sealed class Suspect(string rule, bool isNamed, string[] missing, Condition[] conditions)
    {
        private readonly CompiledCondition[] _conditions =
            Array.ConvertAll(conditions, condition => new CompiledCondition(condition, IgnoredSpelling.PathCase));

        private volatile string[] _missing = missing;
        private int _requests;
        private int _isCleared;

        public string Rule => rule;

        public bool IsNamed => isNamed;

        public IEnumerable<string> Missing => _missing;

        public bool HasConditions => _conditions.Length > 0;

        public bool IsCleared => Volatile.Read(ref _isCleared) == 1;

        public bool TryClear() => Interlocked.Exchange(ref _isCleared, 1) == 0;

        public int CountRequest() => Interlocked.Increment(ref _requests);

        /// <summary>Forgets the attributes that have turned up, and returns one of the others.</summary>
        public string? NextMissing(Predicate<string> hasTurnedUp)
        {
            _missing = Array.FindAll(_missing, name => !hasTurnedUp(name));
            return _missing.FirstOrDefault();
        }

        public bool IsMeantFor(in Attributes request)
        {
            var reading = request.AsReading(OtherSpellings.All);
            foreach (var condition in _conditions)
            {
                if (reading.Find(condition.Attribute) is not { } value || !condition.IsMatch(value, reading))
                {
                    return false;
                }
            }

            return true;
        }
    }
}
