using Throttle.Core.Rules;

namespace Throttle.Tests.Server.Remote;

/// <summary>What every engine must do, asked over gRPC.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RemoteEngineTests : EngineContract
{
    /// <inheritdoc/>
    /// <remarks>Otherwise every caller could fill the server's memory with long keys.</remarks>
    protected override bool BoundsAllKeys => true;

    protected override async Task<EngineHarness> StartAsync(params Rule[] rules) => await RemoteHarness.StartAsync(rules);
}
