namespace Throttle.Core.Queues;

/// <summary>Processors that serve every attempt, and that their owner disposes.</summary>
internal sealed class FixedProcessors(IWorkProcessor[] processors) : IProcessorScope
{
    public IEnumerable<IWorkProcessor> Processors => processors;

    public static Func<IProcessorScope> Of(IEnumerable<IWorkProcessor> processors)
    {
        ArgumentNullException.ThrowIfNull(processors);
        var scope = new FixedProcessors([.. processors]);
        return () => scope;
    }

    public ValueTask DisposeAsync() => default;
}
