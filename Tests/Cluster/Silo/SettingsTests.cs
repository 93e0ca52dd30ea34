using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Net;
using Throttle.Core;
using Throttle.Grains.Membership;
using Throttle.Server;
using Throttle.Server.Envoy;
using Throttle.Server.ForwardAuth;
using Throttle.Server.Hosting;
using Throttle.Server.Redis;
using Throttle.Server.Regions;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>What settings may be, and what may not stand together.</summary>
public sealed class SettingsTests
{
    private static readonly IPAddress Found = IPAddress.Parse("10.0.0.7");

    public static TheoryData<string, string, bool> Boundaries
    {
        get
        {
            var data = new TheoryData<string, string, bool>();
            foreach (var option in new ServerBuilder(new SiloEngine()).Table.All)
            {
                var property = option.Section.Values.GetType().GetProperty(option.Key.Split(':')[^1]);
                if (property?.GetCustomAttributes(typeof(RangeAttribute), inherit: false) is not [RangeAttribute range])
                {
                    continue;
                }

                foreach (var (value, isGood) in property.PropertyType == typeof(TimeSpan) ? Durations(range) : Numbers(range))
                {
                    data.Add(option.Key, value, isGood);
                }
            }

            data.Add("Redis:Port", "0", true);
            data.Add("Redis:Port", "65535", true);
            data.Add("Redis:Port", "0.0.0.0:6380", true);
            data.Add("Redis:Port", "65536", false);
            data.Add("Redis:Port", "-1", false);
            data.Add("Redis:Port", "redis", false);
            foreach (var name in new[] { "Cluster:ClusterId", "Cluster:ServiceId" })
            {
                data.Add(name, "a", true);
                data.Add(name, new string('x', 100), true);
                data.Add(name, new string('x', 101), false);
                data.Add(name, "two words", false);
                data.Add(name, "a/b", false);
            }

            return data;
        }
    }

    [Fact]
    public void Boundaries_AreThoseOfEveryNumberAndDuration() => Assert.True(Boundaries.Count > 80, $"There are {Boundaries.Count}.");

    [Theory]
    [InlineData("allow", UnmatchedRequests.Allow)]
    [InlineData("Warn", UnmatchedRequests.Warn)]
    [InlineData("refuse", UnmatchedRequests.Refuse)]
    public void Unmatched_IsOneOfThreeWords(string text, UnmatchedRequests unmatched)
    {
        Assert.Equal(unmatched, Bind(("Unmatched", text)).Options.Unmatched);
        ApprovedMessages.Expect("Unmatched", Assert.Single(FaultsOf(("Unmatched", "1"))));
    }

    [Fact]
    public void Envoy_FlagsWithoutAConfiguration_AreFaults()
    {
        Assert.Null(Bind().Get<EnvoyOptions>().Config);
        ApprovedMessages.Expect(
            "flags without a configuration", string.Join('\n', FaultsOf(("Envoy:Shadow", "true"), ("Envoy:Quota", "true"), ("Envoy:Headers", "true"))));
        var envoy = Bind(("Envoy:Config", "dir"), ("Envoy:Shadow", "true"), ("Envoy:MergeDomains", "true"), ("Envoy:AllOrNone", "true")).Get<EnvoyOptions>();
        Assert.Equal(
            ("dir", true, true, true, false, false, false), (envoy.Config, envoy.Shadow, envoy.MergeDomains, envoy.AllOrNone, envoy.Quota, envoy.Headers, envoy.Metadata));
    }

    [Fact]
    public async Task Defaults_WithNothingGiven_AreThePrimaryOfThisMachine()
    {
        var server = Bind();
        Assert.Equal(["http://127.0.0.1:8080"], server.Options.Urls);
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 6380), server.Get<RedisOptions>().EndPoint);
        Assert.Null(server.Options.Rules);
        Assert.Null(server.Options.AdminToken);
        Assert.Null(server.Options.VirtualClock);
        Assert.Equal(TimeSpan.FromSeconds(30), server.Options.DrainTimeout);
        var member = server.Get<MemberOptions>();
        Assert.Null(member.Redis);
        Assert.False(member.Dashboard);
        Assert.Equal(("throttle", "throttle", 30000), (member.ClusterId, member.ServiceId, member.GatewayPort));
        var addresses = await FindAsync(member);
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 11111), addresses.Silo);
        Assert.Equal(IPAddress.Loopback, addresses.ListenAddress);
        Assert.True(addresses.IsPrimary, "A silo with the default ports is the primary.");
    }

    [Theory]
    [MemberData(nameof(Boundaries))]
    public void Value_AroundItsRange_IsTakenOnlyWithin(string key, string value, bool isGood)
    {
        // Two ports at an end of their range would be the same.
        var other = key == "Cluster:SiloPort" ? ("Cluster:GatewayPort", "2") : ("Cluster:SiloPort", "2");
        if (isGood)
        {
            Bind((key, value), other);
            return;
        }

        var option = new ServerBuilder(new SiloEngine()).Table.All.Single(option => option.Key == key);
        var fault = Assert.Single(FaultsOf((key, value), other));
        Assert.StartsWith($"{key} ({option.Name}) ", fault, StringComparison.Ordinal);
        Assert.Contains($"'{ShownText.Of(value)}'", fault, StringComparison.Ordinal);
        Assert.Contains(option.Range, fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Faults_Several_AreAllTold() => Assert.Equal(5, FaultsOf(
        ("Cluster:GatewayPort", "70000"), ("Cluster:Dashboard", "perhaps"), ("DrainTimeout", "soon"), ("VirtualClock", "noon"), ("Cluster:ClusterId", "?")).Count);

    [Theory]
    [InlineData("", "127.0.0.0/8 ::1/128")]
    [InlineData("none", "none")]
    [InlineData("10.0.0.0/8;fd00::/8, 192.0.2.7", "10.0.0.0/8 fd00::/8 192.0.2.7/32")]
    public void TrustedProxies_AreRead(string text, string proxies) =>
        Assert.Equal(proxies, Bind(("ForwardAuth:TrustedProxies", text)).Get<ForwardAuthOptions>().Proxies.ToString());

    [Fact]
    public void TrustedProxies_Faulty_AreNamed() => ApprovedMessages.Expect(
        "10.0.0.0/99", Assert.Single(FaultsOf(("ForwardAuth:TrustedProxies", "10.0.0.0/99"))));

    [Theory]
    [InlineData("Cluster:Primary", "127.0.0.1")]
    [InlineData("Cluster:Primary", "127.0.0.1:0")]
    [InlineData("Cluster:Primary", "127.0.0.1:65536")]
    [InlineData("Cluster:Primary", "no such host.invalid:1")]
    [InlineData("Cluster:AdvertisedAddress", "0.0.0.0")]
    [InlineData("Cluster:AdvertisedAddress", "::")]
    [InlineData("Cluster:AdvertisedAddress", "no such host.invalid")]
    public async Task Address_Faulty_IsNamed(string key, string value)
    {
        var e = await Assert.ThrowsAsync<ServerStartException>(() => FindAsync(Bind((key, value)).Get<MemberOptions>()));
        Assert.StartsWith($"{key} (", Assert.Single(e.Faults), StringComparison.Ordinal);
        Assert.Contains($"is '{value}'; use ", e.Faults[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("password=secret", "names no server")]
    [InlineData("10.0.0.5:6379,pasword=secret", "unknown parameter 'pasword'")]
    public void Redis_Faulty_IsToldWithoutItsPassword(string value, string text)
    {
        var fault = Assert.Single(FaultsOf(("Cluster:Redis", value)));
        Assert.Contains(text, fault, StringComparison.Ordinal);
        Assert.DoesNotContain("=secret", fault, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Cluster:Primary", "127.0.0.1:11111", "Cluster:Redis", "127.0.0.1:6379", "a cluster with Redis has no primary")]
    [InlineData("Cluster:SiloPort", "30000", "Urls", "http://127.0.0.1:80", "are both '30000'; use two ports")]
    [InlineData("VirtualClock", "now", "Cluster:Redis", "127.0.0.1:6379", "a virtual clock is for one silo alone")]
    [InlineData("VirtualClock", "now", "Cluster:Primary", "127.0.0.1:11111", "a virtual clock is for one silo alone")]
    [InlineData("AdminToken", "a", "AdminTokenFile", "b", "there is only one token")]
    public void Two_ThatDoNotGoTogether_AreNamed(string key, string value, string otherKey, string otherValue, string text) =>
        Assert.Contains(text, Assert.Single(FaultsOf((key, value), (otherKey, otherValue))), StringComparison.Ordinal);

    [Theory]
    [InlineData("127.0.0.1:11111", "10.0.0.8")]
    [InlineData("10.0.0.9:11111", "127.0.0.1")]
    public async Task Addresses_OfTwoNetworks_AreNamed(string primary, string advertised)
    {
        var member = Bind(("Cluster:Primary", primary), ("Cluster:AdvertisedAddress", advertised)).Get<MemberOptions>();
        var e = await Assert.ThrowsAsync<ServerStartException>(() => FindAsync(member));
        Assert.Contains("use two addresses of the same network", Assert.Single(e.Faults), StringComparison.Ordinal);
    }

    [Fact]
    public async Task VirtualClock_WithAnyPort_IsForThatSiloAlone()
    {
        var addresses = await FindAsync(Bind(("VirtualClock", "now"), ("Cluster:SiloPort", "11112")).Get<MemberOptions>(), isAlone: true);

        Assert.True(addresses.IsPrimary);
        Assert.Equal(11_112, addresses.Primary!.Port);
    }

    [Fact]
    public void Urls_ThatAreNone_AreListedWithEveryOtherFault()
    {
        var faults = FaultsOf(("Urls", "ftp://x http://a/b"), ("Cluster:SiloPort", "0"));

        Assert.Equal(3, faults.Count);
        Assert.Contains("Urls (--urls) has 'ftp://x'; use http", string.Join('\n', faults), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, null, "127.0.0.1", "127.0.0.1:11111", "127.0.0.1")]
    [InlineData("127.0.0.1:7", null, null, "127.0.0.1", "127.0.0.1:7", "127.0.0.1")]
    [InlineData("10.0.0.9:7", null, null, "10.0.0.7", "10.0.0.9:7", "0.0.0.0")]
    [InlineData(null, "10.0.0.8", null, "10.0.0.8", "10.0.0.8:11111", "0.0.0.0")]
    [InlineData(null, "fd00::8", null, "fd00::8", "[fd00::8]:11111", "::")]
    [InlineData(null, null, "10.0.0.5:6379", "10.0.0.7", null, "0.0.0.0")]
    [InlineData(null, "127.0.0.1", "10.0.0.5:6379", "127.0.0.1", null, "127.0.0.1")]
    public async Task Addresses_FollowFromWhatIsGiven(
        string? primary, string? advertised, string? redis, string expected, string? expectedPrimary, string listensOn)
    {
        var member = Bind(("Cluster:Primary", primary), ("Cluster:AdvertisedAddress", advertised), ("Cluster:Redis", redis)).Get<MemberOptions>();
        var addresses = await FindAsync(member);
        Assert.Equal(expected, addresses.Silo.Address.ToString());
        Assert.Equal(expectedPrimary, addresses.Primary?.ToString());
        Assert.Equal(listensOn, addresses.ListenAddress.ToString());
    }

    [Theory]
    [InlineData("2026-01-01T01:00:00+01:00", "2026-01-01T00:00:00Z")]
    [InlineData("2026-01-01", "2026-01-01T00:00:00Z")]
    [InlineData("0.5", "1970-01-01T00:00:00.5Z")]
    public void VirtualClock_InEachForm_StartsThen(string text, string expected) =>
        Assert.Equal(DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture), Bind(("VirtualClock", text)).Options.VirtualClock);

    [Fact]
    public void VirtualClock_Now_StartsAtThePresent()
    {
        var before = TimeProvider.System.GetUtcNow();
        var start = Bind(("VirtualClock", "now")).Options.VirtualClock!.Value;
        Assert.InRange(start, before, TimeProvider.System.GetUtcNow());
    }

    [Fact]
    public void Urls_Several_StandApartBySemicolonOrSpace() =>
        Assert.Equal(["http://a:1", "http://b:2", "http://c:3"], Bind(("Urls", "http://a:1;http://b:2 http://c:3;")).Options.Urls);

    [Fact]
    public void Region_WithPeersAndToken_IsShared()
    {
        Assert.Null(Bind().Get<RegionOptions>().Name);
        var regions = Bind(("Regions:Name", "eu"), ("Regions:Peers", "https://us.example.com,https://ap:1; https://sa"), ("Regions:Token", "s3cret")).Get<RegionOptions>();
        Assert.Equal(("eu", "s3cret"), (regions.Name, regions.Token));
        Assert.Equal(["https://us.example.com", "https://ap:1", "https://sa"], regions.Peers);
    }

    [Theory]
    [InlineData("eu", null, "t", "no peers")]
    [InlineData("eu", null, null, "no peers and no token")]
    [InlineData("EU", "https://us", "t", "bad name")]
    [InlineData("eu", "ftp://us", "t", "bad peer")]
    [InlineData("eu", "https://us https://us/", "t", "peer twice")]
    [InlineData("eu", "https://us", "two words", "bad token")]
    public void Region_Faulty_IsNamed(string region, string? peers, string? token, string name)
    {
        var fault = Assert.Single(FaultsOf(("Regions:Name", region), ("Regions:Peers", peers), ("Regions:Token", token)));
        ApprovedMessages.Expect(name, fault);
        Assert.DoesNotContain("two words", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void OwnAddress_OfTheNetworkThatLeadsOut_IsChosen() =>
        Assert.Equal("10.0.0.7", OwnAddress.Choose([Network(false, "172.17.0.1"), Network(true, "10.0.0.7", "fe80::1", "fd00::7")]).ToString());

    [Fact]
    public void OwnAddress_NoGatewayAnywhere_IsTheOnlyOne() =>
        Assert.Equal("10.0.0.7", OwnAddress.Choose([Network(false, "169.254.0.1"), Network(false, "10.0.0.7")]).ToString());

    [Fact]
    public void OwnAddress_OnlyIPv6_IsThat() =>
        Assert.Equal("fd00::7", OwnAddress.Choose([Network(true, "fe80::1", "fd00::7")]).ToString());

    [Theory]
    [InlineData("no address")]
    [InlineData("two addresses", "10.0.0.7", "10.1.0.7")]
    public void OwnAddress_NoneOrSeveral_IsAFault(string name, params string[] addresses)
    {
        var e = Assert.Throws<ServerStartException>(() => OwnAddress.Choose([Network(true, addresses)]));
        ApprovedMessages.Expect(name, e.Message);
    }

    private static (string Value, bool IsGood)[] Durations(RangeAttribute range)
    {
        var (min, max) = (TimeSpan.Parse($"{range.Minimum}", CultureInfo.InvariantCulture), TimeSpan.Parse($"{range.Maximum}", CultureInfo.InvariantCulture));
        return
        [
            (min == TimeSpan.Zero ? "-1s" : Throttle.Core.Time.Durations.Format(min.Ticks - 1), false),
            (Throttle.Core.Time.Durations.Format(min.Ticks), true),
            (Throttle.Core.Time.Durations.Format(max.Ticks), true),
            (Throttle.Core.Time.Durations.Format(max.Ticks + 1), false),
            ("10", false),
        ];
    }

    private static (string Value, bool IsGood)[] Numbers(RangeAttribute range)
    {
        var (min, max) = (Convert.ToInt64(range.Minimum, CultureInfo.InvariantCulture), Convert.ToInt64(range.Maximum, CultureInfo.InvariantCulture));
        return
        [
            (FormattableString.Invariant($"{min - 1}"), false),
            (FormattableString.Invariant($"{min}"), true),
            (FormattableString.Invariant($"{max}"), true),
            (FormattableString.Invariant($"{(Int128)max + 1}"), false),
            ("1.5", false),
            ("many", false),
        ];
    }

    private static MachineAddresses.Network Network(bool leadsOut, params string[] addresses) => new(leadsOut, [.. addresses.Select(IPAddress.Parse)]);

    private static Task<MemberAddresses> FindAsync(MemberOptions member, bool isAlone = false) =>
        MemberAddresses.FindAsync(member, member.Redis is not null, isAlone, () => Found, CancellationToken.None);

    private static IReadOnlyList<string> FaultsOf(params (string Key, string? Value)[] given) =>
        Assert.Throws<ServerStartException>(() => Bind(given)).Faults;

    private static ServerBuilder Bind(params (string Key, string? Value)[] given)
    {
        var server = new ServerBuilder(new SiloEngine());
        server.Bind("/no/such/folder", Given(given));
        return server;
    }

    private static Dictionary<string, string?> Given(params (string Key, string? Value)[] given) => given.ToDictionary(pair => pair.Key, pair => pair.Value);
}
