namespace Throttle.Tests.Server.Http;

public sealed class NoneMatchTests
{
    [Fact]
    public async Task Edit_WithIfNoneMatch_ChangesOnlyWhatDoesNotMatch()
    {
        await using var node = await TestNode.StartAsync();
        foreach (var (method, path, tags, status, version) in new[]
        {
            ("PUT", "/per-client", "*", 412, 1L), ("PUT", "/per-client", "\"7\", W/\"1\"", 412, 1), ("PUT", "/per-client", "1", 400, 1), ("PUT", "", "*", 412, 1),
            ("DELETE", "/per-client", "*", 412, 1), ("PUT", "/new", "*", 201, 2), ("PUT", "/new", "*", 412, 2), ("PUT", "/per-client", "\"1\"", 200, 3),
        })
        {
            var body = method == "PUT" ? """{"limit":{"algorithm":"block"}}""" : null;
            using var answer = await node.SendAsync(new(method), $"/v1/rules{path}", body, "application/json", ("If-None-Match", tags));
            Assert.Equal((path, tags, status, version), (path, tags, (int)answer.StatusCode, node.Node.Rules.Current.Version));
        }
    }
}
