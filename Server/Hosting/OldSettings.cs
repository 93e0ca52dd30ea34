using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;
using Throttle.Core.Time;

namespace Throttle.Server.Hosting;

/// <summary>Translates the settings from before version 0.1.0. An old name exists only on a server that has the setting that replaced it.</summary>
internal sealed class OldSettings
{
    private const string DetectionTime = "Cluster:DetectionTime";

    private static readonly Dictionary<string, string> OldKeys = new(StringComparer.Ordinal)
    {
        ["Redis:Port"] = "RedisPort",
        ["ForwardAuth:TrustedProxies"] = "TrustedProxies",
        ["Cluster:Dashboard"] = "Dashboard",
        ["Regions:Name"] = "Region",
        ["Regions:Peers"] = "Peers",
        ["Regions:Token"] = "PeerToken",
    };

    private readonly ProbeOptions _probes = new();
    private readonly OptionTable _table;
    private readonly List<(string Key, ServerOption Option)> _moved;

    /// <param name="options">Today's options of the server.</param>
    public OldSettings(IReadOnlyList<ServerOption> options)
    {
        _table = options.Any(option => option.Key == DetectionTime) ? new(new OptionSection("Cluster", _probes)) : new();
        _moved = [.. options.Where(option => OldKeys.ContainsKey(option.Key)).Select(option => (OldKeys[option.Key], option))];
    }

    /// <summary>The old options that have a flag of their own.</summary>
    public IReadOnlyList<ServerOption> Flags => _table.All;

    /// <summary>Each old key, with the option that reads its value.</summary>
    public IEnumerable<(string Key, ServerOption Option)> Keys => _moved.Concat(Flags.Select(option => (option.Key, option)));

    /// <summary>Returns the values of a source's old keys under today's keys. If the source has both, today's key wins.</summary>
    public IEnumerable<KeyValuePair<string, string?>> Translate(IConfiguration source) =>
        from moved in _moved
        let value = OptionTable.ValueOf(source.GetSection(moved.Key))
        where !string.IsNullOrEmpty(value) && string.IsNullOrEmpty(OptionTable.ValueOf(source.GetSection(moved.Option.Key)))
        select KeyValuePair.Create(moved.Option.Key, (string?)value);

    /// <summary>Sets the detection time from the old options for probes, unless the configuration has one.</summary>
    /// <returns>A sentence for each value that is not allowed.</returns>
    public IReadOnlyList<string> TranslateProbes(IConfiguration configuration)
    {
        IReadOnlyList<string> faults = [.. _table.Bind(configuration), .. _table.Check()];
        if (faults.Count == 0 && Flags.Any(option => option.IsGiven) && string.IsNullOrEmpty(configuration[DetectionTime]))
        {
            // The old options allowed products beyond the range of the new one.
            var ticks = Math.Clamp(_probes.ProbeTimeout.Ticks * _probes.MissedProbes, 3 * TimeSpan.TicksPerSecond, 10 * TimeSpan.TicksPerMinute);
            configuration[DetectionTime] = Durations.Format(ticks);
        }

        return faults;
    }

    private sealed class ProbeOptions
    {
        [Option("--probe-timeout", "DURATION", "Use --detection-time.")]
        [Range(typeof(TimeSpan), "0:00:00.1", "0:01:00", ParseLimitsInInvariantCulture = true)]
        public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromSeconds(5);

        [Option("--missed-probes", "N", "Use --detection-time.")]
        [Range(1, 100)]
        public int MissedProbes { get; set; } = 3;
    }
}
