namespace Throttle.Tests.Fuzz.Targets;

/// <summary>
/// A fault that hides behind four letters, one after the other. Random inputs practically never find it; a search that keeps each step does.
/// </summary>
internal sealed class MazeTarget() : FuzzTarget("maze", "a hidden fault, to test the search itself")
{
    public override bool IsFaulty => true;

    protected override bool Read(byte[] input)
    {
        if (Maze.LeadsOut(input))
        {
            throw new BrokenPromiseException("This is the exit of the maze.");
        }

        return true;
    }
}
