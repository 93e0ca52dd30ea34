namespace Throttle.Core;

/// <summary>The fault in one of several requests.</summary>
/// <param name="Index">The request's index, from 0.</param>
/// <param name="Error">The exception that the request would cause alone. Its message names the value and the allowed range.</param>
public readonly record struct RequestFault(int Index, ArgumentException Error)
{
    /// <summary><c>requests[3]: cost is -1; use 0 to …</c></summary>
    public override string ToString() => $"requests[{Index}]: {Error.Message}";
}
