using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.Testing.Book.Laws;

/// <summary>The state of one run of a history. It holds the engine's answers, and computes no limit.</summary>
internal sealed class HistoryRun(ILawHost host)
{
    private int _caller;

    public ILawHost Host => host;

    public IThrottle Throttle => host.ProcessOf(_caller).Throttle;

    public Transcript Transcript { get; } = new();

    public List<GrantedRequest> Grants { get; } = [];

    /// <summary>The values of <c>on-change</c> that the rule has had.</summary>
    public HashSet<OnChange> OnChanges { get; } = [];

    /// <summary>Whether the rule has asked to scale the use.</summary>
    public bool MayScaleUse => OnChanges.Contains(OnChange.Proportional);

    /// <summary>Whether the rule has asked to scale or to forget the use.</summary>
    public bool MayDropUse => MayScaleUse || OnChanges.Contains(OnChange.Reset);

    public async Task DoAsync(HistoryStep step)
    {
        await host.AdvanceToAsync(step.At);
        _caller = step.Caller;
        if (await step.RunAsync(this) is { } answer)
        {
            Transcript.Answers.Add(step.At, answer);
        }
    }

    public GrantedRequest? FindGrant(string id) => Grants.FindLast(grant => grant.Request.Id?.Text == id);

    public void Report(Law law, string violation) => Transcript.Violations.TryAdd(law, $"At {History.Format(host.Now)}, {violation}.");
}
