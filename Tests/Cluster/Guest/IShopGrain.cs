using Throttle.Client.Filters;
using Throttle.Core;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>A grain of the application.</summary>
[Alias("tests.IShopGrain")]
public interface IShopGrain : IGrainWithIntegerKey
{
    [Alias("Count")]
    Task<int> CountAsync();

    [Alias("Decide")]
    Task<Decision> DecideAsync(string rule, string? id = null);

    [Alias("Order")]
    [Throttle("orders", Cost = 2)]
    Task<int> OrderAsync();

    [Alias("OrderIfAllowed")]
    Task<int> OrderIfAllowedAsync(string rule);

    [Alias("Search")]
    Task SearchAsync(string text, string? user);

    [Alias("Translate")]
    Task TranslateAsync(string user, string? plan, int words);

    [Alias("Summarize")]
    [Throttle("words", KeyParameter = nameof(user), AttributeContexts = ["plan"], Attributes = ["words=100"])]
    Task SummarizeAsync(string user);

    [Alias("Echo")]
    [Throttle("orders", KeyContext = "tenant")]
    Task<T> EchoAsync<T>(T value);

    [Alias("List")]
    [Throttle("orders")]
    IAsyncEnumerable<int> ListAsync();

    [Alias("Export")]
    [Throttle("exports", MaxWait = "1s")]
    Task<long> ExportAsync(bool fails);

    [Alias("Reorder")]
    Task ReorderAsync(TimeSpan period);

    [Alias("Lease")]
    Task<long> LeaseAsync(string rule, string key, TimeSpan work);
}
