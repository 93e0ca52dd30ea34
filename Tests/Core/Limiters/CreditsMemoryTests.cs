using Throttle.Core.Limiters;

namespace Throttle.Tests.Core.Limiters;

/// <summary>The facts that a balance knows by its saved state alone, without receipts.</summary>
public sealed class CreditsMemoryTests
{
    private readonly Credits _credits = new(initial: 0, max: 1000);

    [Theory]
    [InlineData(Credits.RememberedIds - 1, CreditOutcome.Repeated)]
    [InlineData(Credits.RememberedIds, CreditOutcome.Added)]
    public void Debit_Repeated_IsKnownAmongTheLatestIds(int later, CreditOutcome outcome)
    {
        var state = _credits.CreateWith(1000, 0);
        _credits.Debit(ref state, 30, "old");
        Assert.Equal(CreditOutcome.OtherAmount, _credits.Credit(ref state, 30, "old", 0));
        for (var i = 0; i < later; i++)
        {
            _credits.Debit(ref state, 1, $"later-{i}");
        }

        state = _credits.Restore(_credits.Save(state));

        Assert.Equal(outcome, _credits.Debit(ref state, 30, "old"));
    }

    [Fact]
    public void Return_AfterARestore_PassesTheMaximumOnlyByWhatWasBought()
    {
        var state = _credits.Create(0);
        _credits.Credit(ref state, 900, "first", 0);
        _credits.Acquire(ref state, 900, 0);
        state = _credits.Restore(_credits.Save(state));
        _credits.Credit(ref state, 900, "second", 0);

        _credits.Return(ref state, new(5000, 0), 0);

        Assert.Equal(1800, state.Balance);
    }

    [Fact]
    public void Refusal_OfANewEmptyBalance_ReadsLikeThatOfASpentOne() =>
        Assert.Equal($"{_credits.Peek(_credits.Create(0) with { Ids = [] }, 1, 0)}", $"{_credits.Peek(_credits.Create(0), 1, 0)}");
}
