using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Client.Buckets;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Client;

/// <summary>When calls to the buckets of a silo fail at once.</summary>
public sealed class OwnerCircuitsTests : IDisposable
{
    private const int Owner = 7;
    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly OwnerCircuits _circuits;
    private TaskCompletionSource<bool> _answer = new();
    private int _asked;

    public OwnerCircuitsTests()
    {
        var cluster = Fake.Of<IBatchGrain>(_ =>
        {
            // The test replaces the answer as soon as it sees the count.
            var answer = _answer.Task;
            Interlocked.Increment(ref _asked);
            return new ValueTask<bool>(answer);
        });
        var owners = new ShardOwners(Fake.Of<IGrainFactory>(_ => throw new TimeoutException("No silo lists the shards.")), _time);
        _circuits = new(Fake.Of<IGrainFactory>(_ => cluster), owners, _time, NullLogger<OwnerCircuits>.Instance);
    }

    public void Dispose() => _circuits.Dispose();

    [Fact]
    public async Task Circuit_SiloIsSilent_OpensAndClosesWithTheFirstAnswer()
    {
        _circuits.Suspect(Owner);
        Assert.False(_circuits.IsOpen(Owner), "Calls are sent until the cluster has said that the silo is silent.");

        await AnswerAsync(isSilent: true);
        Assert.Equal((true, false, 1), (_circuits.IsOpen(Owner), _circuits.IsOpen(Owner + 1), _circuits.OpenCount));

        await AskAgainAsync();
        Assert.True(_circuits.IsOpen(Owner), "The circuit stays open while the cluster is asked.");
        await AnswerAsync(isSilent: false);
        await Eventually.IsTrueAsync(() => _circuits.OpenCount == 0, "the circuit closes");
    }

    [Fact]
    public async Task Circuit_ManyCallsFail_AsksOneQuestionAtATime()
    {
        for (var i = 0; i < 100; i++)
        {
            _circuits.Suspect(Owner);
        }

        Assert.Equal(1, _asked);
        await AnswerAsync(isSilent: true);
        _circuits.Suspect(Owner);
        Assert.Equal(1, _asked);
        await AskAgainAsync();
        Assert.Equal(2, _asked);
    }

    [Fact]
    public async Task Circuit_SiloAnswersOrNobodyKnows_StaysClosed()
    {
        _circuits.Suspect(owner: 0);
        Assert.Equal(0, _asked);

        _circuits.Suspect(Owner);
        _answer.SetResult(false);
        Assert.False(_circuits.IsOpen(Owner));

        // The cluster itself does not answer, which says nothing about the silo.
        _answer = new();
        await Eventually.IsTrueAsync(
            () =>
            {
                _circuits.Suspect(Owner);
                return _asked == 2;
            },
            "the cluster is asked again");
        _answer.SetException(new TimeoutException("The gateway does not answer."));
        Assert.False(_circuits.IsOpen(Owner));
    }

    /// <summary>Answers the open question. The next one has another answer.</summary>
    private Task AnswerAsync(bool isSilent)
    {
        var answer = _answer;
        _answer = new();
        answer.SetResult(isSilent);
        return isSilent ? Eventually.IsTrueAsync(() => _circuits.IsOpen(Owner) && _time.TimerCount > 0, "the circuit opens, and a pause begins") : Task.CompletedTask;
    }

    /// <summary>Lets the pause after an answer pass.</summary>
    private Task AskAgainAsync()
    {
        var before = _asked;
        return Eventually.IsTrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(100));
                return _asked > before;
            },
            "the cluster is asked again");
    }
}
