using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Hosting;

/// <summary>Puts the rules of an own silo's configuration or file in force: at the start, and after each change of that source.</summary>
internal sealed partial class RuleSourceWatch(
    SiloContext context, ILogger<RuleSourceWatch> log, [FromKeyedServices(SiloRules.ServiceKey)] IRules? source = null)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);
    private static readonly EditNote Note = new("configuration");

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly BackgroundLoops _loops = new(context.RealTime, log, context.Draining);

    /// <summary>The first rules of a cluster that has none yet.</summary>
    public RuleSet FirstRules => source is null ? context.Options.FirstRules : new(source.Current.Rules);

    public bool HasSource => source is not null;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        source!.Changed += OnChanged;
        await ApplyAsync(cancellationToken).ConfigureAwait(false);
        _loops.Run("The watch for changed rules", () => FollowAsync(_loops.Stopping));
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        source!.Changed -= OnChanged;
        _changes.Writer.TryComplete();
        await _loops.StopAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void OnChanged(RuleSet set) => _changes.Writer.TryWrite(true);

    private async Task FollowAsync(CancellationToken stopping)
    {
        await foreach (var _ in _changes.Reader.ReadAllAsync(stopping).ConfigureAwait(false))
        {
            if (!await ApplyAsync(stopping).ConfigureAwait(false))
            {
                await Task.Delay(RetryPause, context.RealTime, stopping).ConfigureAwait(false);
            }
        }
    }

    /// <returns>Whether the cluster has the rules of the source. If not, another attempt is due.</returns>
    private async Task<bool> ApplyAsync(CancellationToken cancellationToken)
    {
        try
        {
            var (wanted, current) = (source!.Current.Rules, await context.Grains.GetRuleGrain().GetAsync(cancellationToken).ConfigureAwait(false));
            if (!wanted.Select(rule => RuleWire.From(rule).ToRule()).SequenceEqual(current.Rules.Select(rule => rule.ToRule())))
            {
                await context.Rules.ReplaceAsync(wanted, current.Version, Note, cancellationToken).ConfigureAwait(false);
            }

            return true;
        }
        catch (RuleVersionConflictException)
        {
            // Most likely, another silo has made the same edit.
            return _changes.Writer.TryWrite(true);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogNotApplied(log, e, context.Rules.Current.Version);
            _changes.Writer.TryWrite(true);
            return false;
        }
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "The rules of this silo's configuration or file are not in force yet. The cluster keeps version {Version}, and the silo tries again")]
    private static partial void LogNotApplied(ILogger log, Exception reason, long version);
}
