namespace Throttle.Tests.Browser;

/// <summary>The script of the manual's site turns a search into words, without Lunr's operators.</summary>
public sealed class SiteSearchTests(Chromium chromium) : BrowserTest(chromium)
{
    private const string SendToAnEcho = """
        async ([script, query]) => {
          const urlOf = code => `data:text/javascript,${encodeURIComponent(code)}`;
          await import(urlOf(script));
          const worker = new Worker(urlOf('onmessage = event => postMessage(event.data.q)'));
          worker.postMessage({ q: query });
          return new Promise((resolve, reject) => {
            worker.onmessage = event => resolve(event.data);
            worker.onerror = reject;
          });
        }
        """;

    [BrowserTheory]
    [InlineData("+--advertised-address", "advertised address")]
    [InlineData("+what +is +a +hold?", "what is a hold")]
    [InlineData("+on-error: +deny", "on error deny")]
    [InlineData("+Cluster:Data", @"Cluster\:Data")]
    [InlineData("+--", "_")]
    public async Task Query_AsDocFxSendsIt_ReachesTheWorkerAsWords(string query, string expected)
    {
        var page = await Browser.OpenAsync();
        string[] arguments = [Document.Read("docs/site/template/public/main.js"), query];

        var received = await page.EvaluateAsync<string>(SendToAnEcho, arguments).WaitAsync(Patience.OfTest);

        Assert.Equal(expected, received);
    }
}
