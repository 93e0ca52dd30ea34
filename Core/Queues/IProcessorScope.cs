namespace Throttle.Core.Queues;

/// <summary>The processors for one attempt. A host creates them in a scope of its services, which ends with the attempt.</summary>
internal interface IProcessorScope : IAsyncDisposable
{
    IEnumerable<IWorkProcessor> Processors { get; }
}
