using System.Diagnostics.Metrics;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>Reads the metric of queued work. Every retention time is longer than a story, so no dead letter may be dropped.</summary>
internal sealed class DropWatch : IDisposable
{
    private readonly MeterListener _listener = new();

    public DropWatch()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name == "throttle.work")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((_, items, tags, _) =>
        {
            if (items > 0 && tags is [var rule, { Value: "dropped" }])
            {
                Violations.Add($"'{rule.Value}' drops dead letters within their retention time");
            }
        });
        _listener.Start();
    }

    public SortedSet<string> Violations { get; } = new(StringComparer.Ordinal);

    public void Dispose() => _listener.Dispose();
}
