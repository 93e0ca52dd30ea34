namespace Throttle.Tests.Harness.Kills;

/// <summary>The moment at which a server is killed.</summary>
internal enum KillMoment
{
    /// <summary>While the server works, at a random moment.</summary>
    Working,

    /// <summary>While the server starts, at a random moment.</summary>
    Starting,

    /// <summary>When the server has just created its database.</summary>
    Creating,

    /// <summary>While the server copies changes from the log of the database into the database.</summary>
    Copying,
}
