namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>A way in which a server keeps its data. Each has a folder of its name among the fixtures of a release.</summary>
public enum Store
{
    /// <summary>The SQLite database of <c>--data</c>.</summary>
    DataFolder,

    /// <summary>The records of <c>--redis</c>.</summary>
    Redis,

    /// <summary>The schema of <c>--postgres</c>. Release 0.1.0 has none.</summary>
    Postgres,

    /// <summary>Records in Orleans' default JSON serializer, as an application's own silo has them.</summary>
    Json,

    /// <summary>The rule file of the in-process engine, with the history, the overrides and the audit log beside it.</summary>
    RuleFile,
}
