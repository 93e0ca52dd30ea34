using Throttle.Core.Queues;

namespace Throttle.Tests.Core.Queues;

public sealed class SlotLineTests
{
    [Fact]
    public void AnySteps_AgreeWithASortedList()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var (random, line, list) = (new Random(seed), new SlotLine(10), new List<long>());
            for (var step = 0; step < 100; step++)
            {
                switch (list.Count == 0 ? 0 : random.Next(8))
                {
                    case 6:
                        line.RemoveFirst();
                        list.RemoveAt(0);
                        break;
                    case 7:
                        line.RemoveLast();
                        list.RemoveAt(list.Count - 1);
                        break;
                    case var kind:
                        list.Add(kind == 0 ? random.Next(300) : list[^1] + 10);
                        line.Add(list[^1]);
                        list.Sort();
                        break;
                }

                var instant = random.Next(400);
                Assert.True(list.SequenceEqual(line.All), $"Seed {seed}, step {step}.");
                Assert.Equal((list.Count, list.Count(slot => slot < instant)), (line.Count, line.CountBefore(instant)));
            }
        }
    }
}
