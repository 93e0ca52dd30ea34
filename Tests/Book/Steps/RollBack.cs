namespace Throttle.Testing.Book.Steps;

/// <summary>Puts an earlier version of the rules in force again: the previous one, or the first.</summary>
internal sealed record RollBack(bool IsToFirst) : BookStep
{
    protected override string Text => $"roll back to the {(IsToFirst ? "first" : "previous")} rules";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.Versions is not [.., var previous, _])
        {
            return false;
        }

        await run.EditAsync(IsToFirst ? run.Book.Versions[0] : previous);
        return true;
    }
}
