using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Throttle.Samples.LlmGateway;

/// <summary>Answers chat calls in this process, so that the sample runs without a model server. It always counts to ten.</summary>
internal sealed class StandInModel : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri!.AbsolutePath != ModelCall.Chat)
        {
            return new(HttpStatusCode.NotImplemented) { Content = new StringContent("The stand-in answers only chat calls; set --Upstream.") };
        }

        var body = await request.Content!.ReadFromJsonAsync<JsonObject>(JsonSerializerOptions.Default, cancellationToken);
        var words = Enumerable.Range(1, 10).Select(number => $"{number} ").ToArray();
        var usage = new { prompt_tokens = 8, completion_tokens = words.Length };
        if ((bool?)body!["stream"] != true)
        {
            return new() { Content = JsonContent.Create(new { choices = new[] { new { message = new { content = string.Concat(words) } } }, usage }) };
        }

        object[] chunks = [.. words.Select(word => new { choices = new[] { new { delta = new { content = word } } } }), new { choices = Array.Empty<object>(), usage }];
        var events = string.Concat(chunks.Select(chunk => $"data: {JsonSerializer.Serialize(chunk)}\n\n"));
        return new() { Content = new StringContent($"{events}data: [DONE]\n\n", Encoding.UTF8, "text/event-stream") };
    }
}
