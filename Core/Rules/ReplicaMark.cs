namespace Throttle.Core.Rules;

/// <summary>Whether a rule counts locally if it is short and fails open. That belongs to a process, so all marks are equal.</summary>
internal readonly record struct ReplicaMark(bool IsSet)
{
    public bool Equals(ReplicaMark other) => true;

    public override int GetHashCode() => 0;
}
