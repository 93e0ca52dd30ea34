// Tries six logins where five are allowed, in this process or at a server with the sample rules:
//
//   dotnet run --project samples/ConsoleApp
//   dotnet run --project samples/ConsoleApp http://127.0.0.1:8081
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Remote;

if (args is [])
{
    await using var local = new LocalThrottle(LimitBy.TokenBucket("login", capacity: 5, refill: "5/h", key: "ip"));
    await TryLoginsAsync(local);
    return 0;
}

if (args is [var text] && Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Scheme is "http" or "https")
{
    using var remote = new RemoteThrottle(address, new() { OnError = OnError.Deny, Timeout = TimeSpan.FromSeconds(30) });
    await TryLoginsAsync(remote);
    return 0;
}

await Console.Error.WriteLineAsync("Give no argument, or the gRPC address of a server, such as http://127.0.0.1:8081.");
return 1;

static async Task TryLoginsAsync(IThrottle throttle)
{
    for (var attempt = 0; attempt < 6; attempt++)
    {
        Console.WriteLine(await throttle.AcquireAsync([("path", "/login"), ("method", "POST"), ("ip", "192.0.2.8")]));
    }
}
