using Throttle.Core.Rules;

namespace Throttle.Core.Queues;

/// <summary>The processors for one attempt. A host creates them in a scope of its services, which ends with the attempt.</summary>
internal interface IProcessorScope : IAsyncDisposable
{
    IEnumerable<IWorkProcessor> Processors { get; }

    /// <summary>Returns the first processor that accepts a rule, or null.</summary>
    IWorkProcessor? Find(Rule rule) => Processors.FirstOrDefault(processor => processor.CanProcess(rule));
}
