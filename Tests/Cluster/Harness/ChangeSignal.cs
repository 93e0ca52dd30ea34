namespace Throttle.Tests.Cluster.Harness;

/// <summary>Lets a test await a state without polling. The owner of the state raises the signal after each change.</summary>
public sealed class ChangeSignal
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the next change. Read it before the state, so that no change is missed.</summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void Raise()
    {
        var raised = Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously));
        raised.SetResult();
    }

    /// <summary>Returns once the condition is true, and fails after <see cref="Patience.OfTest"/>.</summary>
    public async Task UntilAsync(Func<bool> isTrue, string expected)
    {
        using var patience = new CancellationTokenSource(Patience.OfTest);
        while (true)
        {
            // Before the look, so that no change can fall between the look and the wait.
            var changed = Next;
            if (isTrue())
            {
                return;
            }

            await changed.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.False(patience.IsCancellationRequested, $"Waited {Patience.OfTest} for this: {expected}.");
        }
    }
}
