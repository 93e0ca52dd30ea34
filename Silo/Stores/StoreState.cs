using Throttle.Grains.Stores;
using Throttle.Server.Http;

namespace Throttle.Silo.Stores;

/// <summary>Tells the API why the store fails.</summary>
internal sealed class StoreState(StoreCircuit circuit) : IStoreState
{
    public string? Warning => circuit.Warning;
}
