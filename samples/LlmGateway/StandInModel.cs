using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Throttle.Samples.LlmGateway;

/// <summary>Answers chat calls in this process, so that the sample runs without a model server. It always counts to ten.</summary>
internal sealed class StandInModel : HttpMessageHandler
{
    private const string Text = """{"content":"1 2 3 4 5 6 7 8 9 10 "}""";
    private const string Usage = """{"prompt_tokens":8,"completion_tokens":10}""";
    private const string Answer = $$"""{"choices":[{"message":{{Text}}}],"usage":{{Usage}}}""";
    private const string Chunk = $$"""{"choices":[{"delta":{{Text}}}],"usage":{{Usage}}}""";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri!.AbsolutePath != ModelCall.Chat)
        {
            return new(HttpStatusCode.NotImplemented) { Content = new StringContent("The stand-in only chats; set --Upstream.") };
        }

        var body = JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken));
        return (bool?)body!["stream"] == true
            ? new() { Content = new StringContent($"data: {Chunk}\n\ndata: [DONE]\n\n", Encoding.UTF8, "text/event-stream") }
            : new() { Content = new StringContent(Answer, Encoding.UTF8, "application/json") };
    }
}
