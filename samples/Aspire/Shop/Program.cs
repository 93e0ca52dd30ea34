// The AppHost beside this project sets the connection string "throttle".
using Throttle.Core;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddThrottleRemote("throttle");

var app = builder.Build();
app.MapPost("/orders", async (string user, IThrottle throttle, CancellationToken cancellationToken) =>
{
    var decision = await throttle.AcquireAsync([("user", user)], cancellationToken: cancellationToken);
    return Results.Text($"{decision}\n", statusCode: decision.IsAllowed ? StatusCodes.Status200OK : StatusCodes.Status429TooManyRequests);
});
await app.RunAsync();
