using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Tests.Cluster.Harness;
using ForEndpoints = Throttle.AspNetCore.Requests.ThrottleAttribute;
using ForGrains = Throttle.Client.Filters.ThrottleAttribute;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>Each of the two attributes where the other belongs, whichever package the application has registered.</summary>
public sealed class WrongAttributeTests
{
    [Theory]
    [InlineData("code")]
    [InlineData("file")]
    [InlineData("remote")]
    [InlineData("client")]
    public async Task Attribute_InThePlaceOfTheOther_DrawsAWarningThatNamesTheOther(string engine)
    {
        var (builder, log) = (Host.CreateEmptyApplicationBuilder(new() { ApplicationName = GetType().Assembly.GetName().Name }), new LoggedWarnings());
        builder.Logging.AddProvider(log);
        RegistrationTests.Add(builder.Services, engine);
        var clock = new SkippingClock();
        clock.AddTo(builder.Services);
        using var host = builder.Build();

        await clock.SkipUntilAsync(host.StartAsync());
        await host.StopAsync();

        Assert.True(log.Contains("on WrongGrain.Run limits nothing. It is the attribute for endpoints; grains need Throttle.Client.Filters.ThrottleAttribute"));
        Assert.True(log.Contains(
            "on WrongController.Run limits nothing. It is the attribute for grains; endpoints and hubs need Throttle.AspNetCore.Requests"));
        Assert.True(log.Contains("on WrongGrain.Help limits nothing. Only calls of a grain interface are limited"));
        Assert.False(log.Contains("ShopGrain"));
    }

    private sealed class WrongGrain : IAddressable
    {
        [ForEndpoints("one")]
        public static string Run() => Help();

        [ForGrains("one")]
        private static string Help() => "in";
    }

    private sealed class WrongController : ControllerBase
    {
        [ForGrains("one")]
        public IActionResult Run() => Ok();
    }
}
