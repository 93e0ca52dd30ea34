// Starts a Throttle server and a shop that asks it. Each user may order five times an hour:
//
//   dotnet tool install --global Aspire.Cli
//   dotnet run --project samples/Aspire/AppHost
//   curl -i -X POST 'http://localhost:5080/orders?user=42'
using Microsoft.Extensions.Configuration;

var builder = DistributedApplication.CreateBuilder(args);
var command = builder.Configuration["server"] ?? "../../../throttle";

// snippet: aspire host
var throttle = builder.AddThrottle("throttle", command).WithRules("rules.yaml");
var shop = builder.AddDotnetProject("shop", "../Shop/Shop.csproj").WithReference(throttle).WaitFor(throttle);
// end snippet

throttle.WithDataFolder(builder.Configuration["data"] ?? "obj/data");
shop.WithHttpEndpoint(builder.Configuration.GetValue("port", 5080));
await builder.Build().RunAsync();
