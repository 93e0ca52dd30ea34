using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace Throttle.Testing;

/// <summary>
/// Ends a suite in which nothing has happened for ten minutes, and names the tests that hang. The test platform's own watch needs another
/// process, and two messages to it for each test.
/// </summary>
public sealed class HangWatch : LongLivedMarshalByRefObject, IMessageSink
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, bool> _running = new();
    private readonly IMessageSink _runner;
    private readonly ITimer _timer;

    public HangWatch(IMessageSink runner)
    {
        _runner = runner;
        _timer = TimeProvider.System.CreateTimer(_ => EndSuite(), null, Longest, Timeout.InfiniteTimeSpan);
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        _timer.Change(Longest, Timeout.InfiniteTimeSpan);
        switch (message)
        {
            case ITestClassStarting starting:
                _running[starting.TestClass.Class.Name] = true;
                break;
            case ITestClassFinished finished:
                _running.TryRemove(finished.TestClass.Class.Name, out _);
                break;
            case ITestStarting starting:
                _running[starting.Test.DisplayName] = true;
                break;
            case ITestFinished finished:
                _running.TryRemove(finished.Test.DisplayName, out _);
                break;
            case ITestAssemblyFinished:
                _timer.Dispose();
                break;
        }

        return _runner.OnMessage(message);
    }

    private void EndSuite()
    {
        if (!System.Diagnostics.Debugger.IsAttached)
        {
            Console.Error.WriteLine($"No test has ended for {Longest}. These hang:\n{string.Join('\n', _running.Keys.Order(StringComparer.Ordinal))}");
            Environment.Exit(1);
        }
    }
}
