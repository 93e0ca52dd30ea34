using System.Reflection;
using Throttle.Benchmarks.Measuring;

namespace Throttle.Benchmarks.Programs;

/// <summary>A server to measure.</summary>
/// <param name="IsLongTail">Whether it runs with <c>--long-tail</c>.</param>
/// <param name="Baseline">The <c>throttle.dll</c> of another release; null for this build.</param>
internal sealed record ServerVariant(bool IsLongTail, string? Baseline = null)
{
    public bool IsDefault => !IsLongTail && Baseline is null;

    public static ServerVariant[] AllOf(Session session) => session.Baseline is { } other
        ? [new(IsLongTail: false), new(IsLongTail: false, other), new(IsLongTail: true), new(IsLongTail: true, other)]
        : [new(IsLongTail: false), new(IsLongTail: true)];

    public string Describe(string server)
    {
        var name = IsLongTail ? $"{server}, `--long-tail`" : server;
        return Baseline is null ? name : $"{name}, {AssemblyName.GetAssemblyName(Baseline).Version!.ToString(3)}";
    }

    public TrafficServers CreateServers() => new() { Options = IsLongTail ? ["--long-tail"] : [], Program = Baseline };
}
