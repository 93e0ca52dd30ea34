using Throttle.Server.Console;
using Throttle.Server.Envoy;
using Throttle.Server.ForwardAuth;
using Throttle.Server.Grpc;
using Throttle.Server.Gubernator;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Throttle.Server.Kuadrant;
using Throttle.Server.Metrics;
using Throttle.Server.OldNames;
using Throttle.Server.Quotas;
using Throttle.Server.Redis;
using Throttle.Server.Regions;
using Throttle.Server.Remote;
using Throttle.Server.Replay;
using Throttle.Server.Throttlecrab;

namespace Throttle.Server;

/// <summary>The list of all fronts.</summary>
internal static class Fronts
{
    /// <summary>Creates one instance of each front. Add a new front here.</summary>
    public static IReadOnlyList<IFront> CreateAll() =>
    [
        new HttpFront(),
        new MetricsFront(),
        new ForwardAuthFront(),
        new GubernatorFront(),
        new EnvoyFront(),
        new KuadrantFront(),
        new QuotaFront(),
        new ThrottlecrabFront(),
        new RedisFront(),
        new GrpcFront(),
        new RemoteFront(),
        new RegionFront(),
        new WhatIfFront(),
        new ConsoleFront(),
        new OldNamesFront(),
    ];
}
