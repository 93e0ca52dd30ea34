namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The ways in, and the reasons of the cells that cannot apply.</summary>
internal static class Columns
{
    private static readonly (Ability, string) WaitsOutItsDelay = (Ability.Recalling, "The caller has its answer before it waits.");

    public static IReadOnlyList<Column> All { get; } =
    [
        new(
            "grain call",
            hosts => new GrainCallWay(hosts),
            (Ability.Matching, "The grain's key names the rule."),
            (Ability.TwoRules, "A grain is the bucket of one rule.")),
        new("in-process", hosts => new ThrottleWay(hosts.LocalEngine.Throttle, hosts), (Ability.Store, "The engine has no store."))
        {
            Engine = hosts => hosts.LocalEngine,
        },
        new("silo", hosts => new ThrottleWay(hosts.SiloThrottle, hosts)),
        new("replicas", hosts => new ThrottleWay(hosts.ReplicaEngine.Callers, hosts))
        {
            Engine = hosts => hosts.ReplicaEngine,
            NeedsRedis = true,
        },
        new("cluster client", hosts => new ThrottleWay(hosts.ClientThrottle, hosts)),
        new("remote client", hosts => new ThrottleWay(hosts.Server.Remote, hosts)),
        new(
            "grain attribute",
            hosts => new GrainAttributeWay(hosts),
            (Ability.Matching, "The attribute names the rule."),
            (Ability.TwoRules, "The attribute names one rule."),
            (Ability.OneProcess, "The grains run on any silo.")),
        new("middleware", hosts => new MiddlewareWay(hosts, namesRules: false)),
        new("endpoint", hosts => new MiddlewareWay(hosts, namesRules: true), (Ability.Matching, "RequireThrottle names the rules.")),
        new("RateLimiter", hosts => new RateLimiterWay(hosts)),
        new("outgoing", hosts => new OutgoingWay(hosts)),
        new("HTTP", hosts => new HttpWay(hosts), WaitsOutItsDelay),
        new("gRPC", hosts => new GrpcWay(hosts), WaitsOutItsDelay),
        new("RESP", hosts => new RespWay(hosts), WaitsOutItsDelay),
        new(
            "forward auth",
            hosts => new ForwardAuthWay(hosts),
            (Ability.Waiting, "A proxy forwards or refuses at once."),
            (Ability.Leases, "A proxy does not report the end of a request.")),
        new(
            "Envoy",
            hosts => new EnvoyWay(hosts),
            (Ability.Naming, "A descriptor cannot name a rule."),
            (Ability.Waiting, "A proxy forwards or refuses at once."),
            (Ability.Leases, "A proxy does not report the end of a request.")),
    ];
}
