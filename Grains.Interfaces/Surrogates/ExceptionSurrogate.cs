using System.Runtime.ExceptionServices;

namespace Throttle.Grains.Interfaces.Surrogates;

/// <summary>An exception of Throttle in a call between the application's grains. <see cref="ExceptionConverter"/> defines the order of the values.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.ExceptionSurrogate")]
internal readonly record struct ExceptionSurrogate(
    [property: Id(0)] string Message,
    [property: Id(1)] string? StackTrace,
    [property: Id(2)] object?[] Values)
{
    public static ExceptionSurrogate Of(Exception thrown, params ReadOnlySpan<object?> values) => new(thrown.Message, thrown.StackTrace, [.. values]);

    public T At<T>(int index) => (T)Values[index]!;

    /// <summary>Gives a new exception the stack trace of the original.</summary>
    public T Trace<T>(T created)
        where T : Exception => StackTrace is null ? created : (T)ExceptionDispatchInfo.SetRemoteStackTrace(created, StackTrace);
}
