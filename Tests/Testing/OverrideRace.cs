using System.Collections;
using System.Reflection;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <summary>Changes an override in the middle of a call.</summary>
public static class OverrideRace
{
    /// <summary>Runs a call on this thread. While it waits for the history of a rule's overrides, another thread changes them.</summary>
    public static void Run(KeyOverrides overrides, string rule, Action call, Action change)
    {
        var field = typeof(KeyOverrides).GetField("_rules", BindingFlags.Instance | BindingFlags.NonPublic)!;
        var history = ((IDictionary)field.GetValue(overrides)!)[rule]!;
        var caller = Thread.CurrentThread;
        using var locked = new ManualResetEventSlim();
        using var calling = new ManualResetEventSlim();
        var hasMet = false;
        var changer = new Thread(() =>
        {
            lock (history)
            {
                locked.Set();
                hasMet = SpinWait.SpinUntil(IsCallWaiting, Patience.OfTest);
                change();
            }
        });

        changer.Start();
        locked.Wait();
        calling.Set();
        call();
        calling.Reset();
        changer.Join();
        Assert.True(hasMet, "The call did not read the history of the overrides.");

        bool IsCallWaiting() => calling.IsSet && caller.ThreadState.HasFlag(ThreadState.WaitSleepJoin);
    }
}
