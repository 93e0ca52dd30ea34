using System.Diagnostics;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Reports the assertions that fail in this process, instead of ending it. The report arrives even if the product catches every exception.</summary>
internal sealed class AssertionWatch : TraceListener
{
    private readonly TraceListener[] _replaced = [.. Trace.Listeners.Cast<TraceListener>()];
    private readonly Action<Exception> _report;

    private AssertionWatch(Action<Exception> report) => _report = report;

    /// <summary>Watches until the result is disposed.</summary>
    public static AssertionWatch Start(Action<Exception> report)
    {
        var watch = new AssertionWatch(report);
        Trace.Listeners.Clear();
        Trace.Listeners.Add(watch);
        return watch;
    }

    public override void Fail(string? message, string? detailMessage) =>
        _report(new InvalidOperationException($"An assertion failed: {message}\n{new StackTrace(fNeedFileInfo: true)}"));

    public override void Write(string? message)
    {
    }

    public override void WriteLine(string? message)
    {
    }

    protected override void Dispose(bool disposing)
    {
        Trace.Listeners.Clear();
        Trace.Listeners.AddRange(_replaced);
        base.Dispose(disposing);
    }
}
