namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The storage that all silos share. It outlives them.</summary>
internal sealed class Disk
{
    private int _slowPerMille;

    /// <summary>The records with their version tags, serialized.</summary>
    public Dictionary<(string State, GrainId Grain), (byte[] Bytes, string Etag)> Records { get; } = [];

    /// <summary>How many of 1000 operations fail without an effect.</summary>
    public int FailPerMille { get; set; }

    /// <summary>How many of 1000 operations take effect, but their answer is lost.</summary>
    public int SilentPerMille { get; set; }

    /// <summary>How many of 1000 operations take up to eight seconds.</summary>
    public int SlowPerMille
    {
        get => _slowPerMille;
        set => (_slowPerMille, WasSlow) = (value, WasSlow || value > 0);
    }

    /// <summary>The grains whose writes have met a record with another version.</summary>
    public List<GrainId> Conflicts { get; } = [];

    /// <summary>Whether reads never fail.</summary>
    public bool SparesReads { get; set; }

    /// <summary>Whether operations have ever been slow.</summary>
    public bool WasSlow { get; private set; }

    /// <summary>The instants at which operations of a silo without a connection gave up, after seconds.</summary>
    public List<long> TimeOuts { get; } = [];
}
