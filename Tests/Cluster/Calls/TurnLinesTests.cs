using Throttle.Core.Time;
using Throttle.Grains.Buckets;

namespace Throttle.Tests.Cluster.Calls;

public sealed class TurnLinesTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromTicks(1);

    private readonly VirtualTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly Guid[] _ids = [Guid.NewGuid(), Guid.NewGuid(), Guid.NewGuid()];
    private readonly TurnLines _lines;
    private readonly Task[] _turns;

    public TurnLinesTests()
    {
        _lines = new(_time);
        _turns = Array.ConvertAll(_ids, id => _lines.EnterAsync(1, id));
        _time.Advance(TurnLines.HeadStart);
    }

    private IEnumerable<bool> HaveCome => _turns.Select(turn => turn.IsCompleted);

    [Fact]
    public void Leave_OfTheHolder_GivesTheTurnToTheNextOnly()
    {
        Assert.Equal([true, false, false], HaveCome);
        Assert.Same(_turns[1], _lines.EnterAsync(1, _ids[1]));

        _lines.Leave(_ids[0]);
        _lines.Leave(_ids[0]);

        Assert.Equal([true, true, false], HaveCome);
    }

    [Fact]
    public void Leave_BeforeItsTurn_IsSkipped()
    {
        _lines.Leave(_ids[1]);
        Assert.False(_turns[2].IsCompleted);

        _lines.Leave(_ids[0]);

        Assert.True(_turns[2].IsCompleted);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, 60)]
    [InlineData(1, 60)]
    public void Turn_ThatNobodyEnds_LastsAsLongAsItsHolderHasSaid(int keeper, int seconds)
    {
        _lines.Keep(_ids[keeper], TimeSpan.FromSeconds(seconds));

        _time.Advance(TimeSpan.FromSeconds(keeper == 0 ? seconds : 0) + TurnLines.Lifetime - Tick);
        Assert.Equal([true, false, false], HaveCome);
        _time.Advance(Tick);
        Assert.Equal([true, true, false], HaveCome);
    }

    [Fact]
    public void Enter_AnotherLine_WaitsOnlyForItsHeadStart()
    {
        var other = _lines.EnterAsync(2, Guid.NewGuid());

        _time.Advance(TurnLines.HeadStart - Tick);
        Assert.False(other.IsCompleted);
        _time.Advance(Tick);
        Assert.True(other.IsCompleted);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(0, false)]
    public void Enter_AnEmptyLine_ComesAtOnceUntilTheLineIsForgotten(long offsetTicks, bool comesAtOnce)
    {
        Array.ForEach(_ids, _lines.Leave);

        _time.Advance(TurnLines.Lifetime + TimeSpan.FromTicks(offsetTicks));

        Assert.Equal(comesAtOnce, _lines.EnterAsync(1, Guid.NewGuid()).IsCompleted);
    }
}
