using System.Text;
using Throttle.Server.Access;

namespace Throttle.Server.Redis;

/// <summary>The list of all commands.</summary>
internal static class RedisCommands
{
    private const int Any = RespLimits.MaxArguments;
    private const int MaxShown = 128;

    /// <summary>All commands. The search follows this order, so the most frequent commands come first.</summary>
    public static RedisCommand[] All { get; } =
    [
        new("cl.throttle", 5, 6, "Takes permits from a bucket whose limit comes with the command. Compatible with redis-cell.", RateCommands.CellAsync)
        {
            IsRate = true, HasKey = true, IsWrite = true, Scope = AccessScopes.Ask,
        },
        new("throttle", 5, 6, "Takes permits from a bucket whose limit comes with the command. Compatible with throttlecrab.", RateCommands.CrabAsync)
        {
            IsRate = true, HasKey = true, IsWrite = true, Scope = AccessScopes.Ask,
        },
        new("gcra", 5, 7, "Takes permits from a bucket whose limit comes with the command. Compatible with the GCRA command of Redis.", RateCommands.GcraAsync)
        {
            IsRate = true, HasKey = true, IsWrite = true, Scope = AccessScopes.Ask,
        },
        new("rl.throttle", 5, 6, "Takes permits from a bucket whose limit comes with the command. The same as cl.throttle.", RateCommands.CellAsync)
        {
            IsRate = true, HasKey = true, IsWrite = true, Scope = AccessScopes.Ask,
        },
        new("throttle.acquire", 3, Any, "Takes permits by a rule and a key, or by attributes.", RuleCommands.AcquireAsync) { IsWrite = true, HasRule = true, Scope = AccessScopes.Ask },
        new("throttle.hold", 3, Any, "Takes permits for an estimated cost, which THROTTLE.SETTLE corrects.", RuleCommands.HoldAsync) { IsWrite = true, HasRule = true, Scope = AccessScopes.Ask },
        new("throttle.peek", 3, Any, "Returns the answer of THROTTLE.ACQUIRE without taking permits.", RuleCommands.PeekAsync) { HasRule = true, Scope = AccessScopes.Ask },
        new("throttle.pause", 4, Any, "Pauses buckets for all callers.", RuleCommands.PauseAsync) { IsWrite = true, HasRule = true, Scope = AccessScopes.Ask },
        new("throttle.return", 3, Any, "Gives permits back.", RuleCommands.ReturnAsync) { IsWrite = true, HasRule = true, Scope = AccessScopes.Refund, HasProof = RuleCommands.NamesLease },
        new("throttle.reset", 3, 5, "Resets a bucket.", RuleCommands.ResetAsync) { IsWrite = true, HasRule = true, Scope = AccessScopes.Edit },
        new("throttle.settle", 3, 3, "Corrects a request with an id to its real cost.", RuleCommands.SettleAsync) { IsWrite = true, Scope = AccessScopes.Ask, HasProof = _ => true },
        new("throttle.renew", 2, 2, "Renews a lease.", RuleCommands.RenewAsync) { IsWrite = true, Scope = AccessScopes.Ask, HasProof = _ => true },
        new("multi", 1, 1, "Begins a transaction.", TransactionCommands.MultiAsync) { IsNeverQueued = true },
        new("exec", 1, 1, "Runs the commands of a transaction.", TransactionCommands.ExecAsync) { IsNeverQueued = true },
        new("discard", 1, 1, "Discards the commands of a transaction.", TransactionCommands.DiscardAsync) { IsNeverQueued = true },
        new("watch", 2, Any, "Runs the next transaction only if these keys do not change.", TransactionCommands.WatchAsync)
        {
            HasKeys = true, IsNeverQueued = true, Scope = AccessScopes.Ask,
        },
        new("unwatch", 1, 1, "Stops watching all keys.", TransactionCommands.UnwatchAsync),
        new("del", 2, Any, "Resets the buckets of keys.", KeyCommands.DeleteAsync) { HasKeys = true, IsWrite = true, Scope = AccessScopes.Edit },
        new("unlink", 2, Any, "Resets the buckets of keys.", KeyCommands.DeleteAsync) { HasKeys = true, IsWrite = true, Scope = AccessScopes.Edit },
        new("exists", 2, Any, "Counts the keys that are in use.", KeyCommands.ExistsAsync) { HasKeys = true, Scope = AccessScopes.Ask },
        new("ttl", 2, 2, "Returns the seconds until the bucket of a key is full.", KeyCommands.TtlAsync) { HasKey = true, Scope = AccessScopes.Ask },
        new("pttl", 2, 2, "Returns the milliseconds until the bucket of a key is full.", KeyCommands.PttlAsync) { HasKey = true, Scope = AccessScopes.Ask },
        new("type", 2, 2, "Tells whether a key is in use.", KeyCommands.TypeAsync) { HasKey = true, Scope = AccessScopes.Ask },
        new("ping", 1, 2, "Answers.", ConnectionCommands.PingAsync),
        new("echo", 2, 2, "Returns its argument.", ConnectionCommands.EchoAsync),
        new("auth", 2, 3, "Authenticates with a token.", ConnectionCommands.AuthAsync),
        new("hello", 1, Any, "Chooses the protocol's version.", ConnectionCommands.HelloAsync),
        new("client", 2, Any, "Shows and changes settings of this connection.", ClientCommands.ClientAsync) { Subcommands = ClientCommands.Subcommands },
        new("cluster", 2, Any, "Describes the cluster, which consists only of this node.", ClusterCommands.ClusterAsync) { Subcommands = ClusterCommands.Subcommands },
        new("readonly", 1, 1, "Answers.", ClusterCommands.OkAsync),
        new("readwrite", 1, 1, "Answers.", ClusterCommands.OkAsync),
        new("asking", 1, 1, "Answers.", ClusterCommands.OkAsync),
        new("select", 2, 2, "Chooses the only database, 0.", ConnectionCommands.SelectAsync),
        new("command", 1, Any, "Describes the commands.", ServerCommands.CommandAsync) { Subcommands = ["count", "docs", "info", "list"] },
        new("info", 1, Any, "Describes the server.", ServerCommands.InfoAsync),
        new("config", 2, Any, "Shows the settings that clients read.", ServerCommands.ConfigAsync),
        new("reset", 1, 1, "Resets the settings of the connection.", ConnectionCommands.ResetAsync) { IsNeverQueued = true },
        new("quit", 1, Any, "Ends the connection.", ConnectionCommands.QuitAsync) { IsNeverQueued = true },
    ];

    /// <summary>Finds a command by its name in any case. Returns null for an unknown name.</summary>
    public static RedisCommand? Find(ReadOnlySpan<byte> name)
    {
        foreach (var command in All)
        {
            if (command.Name.Length == name.Length && Ascii.EqualsIgnoreCase(name, command.Name))
            {
                return command;
            }
        }

        return null;
    }

    /// <summary>Returns Redis' error for an unknown command.</summary>
    public static string Unknown(RespParser arguments)
    {
        var shown = new StringBuilder();
        for (var i = 1; i < arguments.Count && shown.Length < MaxShown; i++)
        {
            shown.Append('\'').Append(RedisText.Shown(arguments[i])).Append("' ");
        }

        return $"ERR unknown command '{RedisText.Shown(arguments[0])}', with args beginning with: {shown}";
    }
}
