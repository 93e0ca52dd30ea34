namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Carries messages. They can be late, overtake one another, and get lost.</summary>
internal sealed class Network(Cluster cluster)
{
    private const long Microsecond = TimeSpan.TicksPerMicrosecond;
    private readonly HashSet<string> _cutOff = new(StringComparer.Ordinal);
    private readonly HashSet<string> _cutRegions = new(StringComparer.Ordinal);
    private readonly HashSet<string> _withoutStorage = new(StringComparer.Ordinal);
    private readonly HashSet<(string, string)> _brokenLinks = [];
    private int _latePerMille;

    /// <summary>How many of 1000 messages are lost.</summary>
    public int LostPerMille { get; set; }

    /// <summary>How many of 1000 messages take up to a second.</summary>
    public int LatePerMille
    {
        get => _latePerMille;
        set => (_latePerMille, WasLate) = (value, WasLate || value > 0);
    }

    /// <summary>Each sees the sender, the receiver and the text of every message between processes, and returns its extra delay, or null to lose it.</summary>
    public List<Func<Node, Node, string, long?>> Traps { get; } = [];

    /// <summary>The longest time that a message has taken so far, in ticks.</summary>
    public long LongestDelay { get; private set; }

    /// <summary>Whether messages have ever been late.</summary>
    public bool WasLate { get; private set; }

    /// <summary>Whether no silo reaches storage or the list of members.</summary>
    public bool IsStorageDown { get; set; }

    /// <summary>Keeps all silos with this name from storage and the list of members.</summary>
    public void CutFromStorage(string machine) => _withoutStorage.Add(machine);

    /// <summary>Whether a machine cannot write its row into the list of members, although it reaches other silos.</summary>
    public bool LacksStorage(string machine) => IsStorageDown || _withoutStorage.Contains(machine);

    /// <summary>Keeps all silos with these names from each other.</summary>
    public void BreakLink(string one, string other) => _brokenLinks.UnionWith([(one, other), (other, one)]);

    public bool IsBroken(string one, string other) => _brokenLinks.Contains((one, other));

    /// <summary>Cuts a silo off from the other silos, or connects it again. Some programs beside the cluster still reach it.</summary>
    public void CutOff(Silo silo, bool isCutOff)
    {
        if (isCutOff)
        {
            _cutOff.Add(silo.Name);
        }
        else
        {
            _cutOff.Remove(silo.Name);
        }
    }

    public bool IsCutOff(Silo silo) => _cutOff.Contains(silo.Name);

    /// <summary>Cuts a region off from the others, or connects it again.</summary>
    public void CutOff(string region, bool isCutOff) => _ = isCutOff ? _cutRegions.Add(region) : _cutRegions.Remove(region);

    /// <summary>Whether a silo reaches storage and the list of members. Some silos that are cut off from the others still do.</summary>
    public bool ReachesStorage(Silo silo) =>
        !LacksStorage(silo.Name) && (!IsCutOff(silo) || silo.KeepsStorage || Fate.Mix(2, $"{silo.Address}") % 2 == 0);

    /// <summary>Whether two processes can reach each other.</summary>
    public bool AreConnected(Node one, Node other) =>
        one == other || (!IsBetweenCut(one, other) && (one, other) switch
        {
            (RegionServer, RegionServer) => true,
            (Silo a, Silo b) => !IsCutOff(a) && !IsCutOff(b) && !IsBroken(a.Name, b.Name),
            (Silo a, var client) => !IsCutOff(a) || Fate.Mix(1, a.Name + client.Name) % 2 == 0,
            (var client, Silo b) => AreConnected(b, client),
            _ => false,
        });

    private bool IsBetweenCut(Node one, Node other) => one.Region != other.Region && (_cutRegions.Contains(one.Region) || _cutRegions.Contains(other.Region));

    /// <summary>Sends a message.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="to">The receiver.</param>
    /// <param name="what">The message in words.</param>
    /// <param name="arrive">Called when it arrives.</param>
    /// <param name="refuse">Called at the sender if the receiver's process has ended, so that nobody accepts the connection.</param>
    public void Send(Node from, Node to, string what, Action arrive, Action refuse)
    {
        if (!from.IsAlive)
        {
            return;
        }

        var (fate, route) = (cluster.Timeline.Fate, $"{from.Name} to {to.Name}: {what}");
        if (from == to)
        {
            to.After(cluster.HasLatency ? fate.Between(route, 1, 10 * Microsecond) : 0, what, arrive);
            return;
        }

        var extra = Traps.Aggregate((long?)0, (sum, trap) => sum + trap(from, to, what));
        if (extra is null || !AreConnected(from, to) || fate.Happens(route, LostPerMille))
        {
            cluster.Timeline.Note($"lost: {route}");
            return;
        }

        if (!to.IsAlive)
        {
            from.After(fate.Between(route, 100 * Microsecond, 2000 * Microsecond), $"has no connection to {to.Name} for {what}", refuse);
            return;
        }

        var delay = fate.Happens(route, LatePerMille)
            ? fate.Between(route, 10_000 * Microsecond, 1_000_000 * Microsecond)
            : fate.Between(route, 50 * Microsecond, 1000 * Microsecond);
        LongestDelay = Math.Max(LongestDelay, cluster.HasLatency ? delay : 0);
        to.After(cluster.HasLatency ? delay + extra.Value : 0, $"receives from {from.Name}: {what}", arrive);
    }
}
