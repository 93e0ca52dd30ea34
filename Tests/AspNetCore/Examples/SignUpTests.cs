// snippet: test an api
using System.Net;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Time;

// end snippet
namespace Throttle.Tests.AspNetCore.Examples;

// snippet: test an api
public sealed class SignUpTests
{
    [Fact]
    public async Task FourthSignUp_IsRefusedForTwentySeconds()
    {
        var clock = new VirtualTimeProvider(DateTimeOffset.UnixEpoch);
        await using var factory = new WebApplicationFactory<Program>();
        var api = factory.WithWebHostBuilder(host => host.ConfigureServices(services => services.AddSingleton<TimeProvider>(clock)));
        using var client = api.CreateClient();

        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(HttpStatusCode.OK, await SignUpAsync(client));
        }

        Assert.Equal(HttpStatusCode.TooManyRequests, await SignUpAsync(client));
        clock.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal(HttpStatusCode.OK, await SignUpAsync(client));
    }

    private static async Task<HttpStatusCode> SignUpAsync(HttpClient client)
    {
        using var response = await client.PostAsync("/sign-up", content: null);
        return response.StatusCode;
    }
}

// end snippet
