using System.Net;
using System.Text.Json;

namespace Throttle.Tests.Harness.Kills;

/// <summary>Changes a rule and an override in turn. After each change without an answer, it reads what the server has.</summary>
internal sealed class EditLoad(ServerClient server) : ILoad
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // The path and the body of each change, the field that holds its number, and its trace in the history or the audit log.
    private static readonly (string Path, string Body, string Field, string Trace)[] Targets =
    [
        (
            "/v1/rules/edited?comment=edit-NUMBER",
            """{"id":"edited","key":["nobody"],"limit":{"algorithm":"token-bucket","capacity":NUMBER,"refill":"1/s"}}""",
            "capacity",
            "edit-NUMBER\""),
        ("/v1/overrides/quota/vip", """{"limit":{"limit":NUMBER,"window":"1d","anchor":"first-use"}}""", "limit", "limit NUMBER,"),
    ];

    private readonly int[] _inForce = new int[Targets.Length];
    private readonly int[] _acknowledged = new int[Targets.Length];
    private readonly int[] _attempted = new int[Targets.Length];
    private long _edits;
    private long _lost;

    public bool HasBegun => Volatile.Read(ref _edits) > 0;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var turn = 0; !cancellationToken.IsCancellationRequested; turn++)
        {
            var target = turn % Targets.Length;
            _attempted[target]++;
            var answer = await server.SendAsync(HttpMethod.Put, With(_attempted[target], Targets[target].Path), With(_attempted[target], Targets[target].Body));
            if (answer is (HttpStatusCode.OK, _))
            {
                _inForce[target] = _acknowledged[target] = _attempted[target];
                _edits++;
            }
            else
            {
                await CheckAsync();
            }

            await Task.Delay(Pause, TimeProvider.System, CancellationToken.None);
        }
    }

    public async Task FinishAsync(KillFigures figures)
    {
        await CheckAsync();
        (figures.Edits, figures.LostEdits) = (figures.Edits + _edits, figures.LostEdits + _lost);
    }

    /// <summary>Counts acknowledged changes that the server no longer has. A change without an answer may be in force or not.</summary>
    private async Task CheckAsync()
    {
        var traces = $"{await server.GetAsync("/v1/history?limit=20")}{await server.GetAsync("/v1/audit?limit=20")}";
        for (var target = 0; target < Targets.Length; target++)
        {
            if (_acknowledged[target] == 0)
            {
                continue;
            }

            var number = (await FindAsync(target))?.GetProperty("limit").GetProperty(Targets[target].Field).GetInt32() ?? 0;
            var isThere = number == _inForce[target] || number == _attempted[target];
            _lost += isThere && traces.Contains(With(_acknowledged[target], Targets[target].Trace), StringComparison.Ordinal) ? 0 : 1;
            _inForce[target] = _attempted[target] = number;
        }
    }

    private static string With(int number, string text) => text.Replace("NUMBER", $"{number}", StringComparison.Ordinal);

    private async Task<JsonElement?> FindAsync(int target) => target == 0
        ? (await server.GetAsync("/v1/rules"))!.Value.GetProperty("rules").EnumerateArray()
            .Where(rule => rule.GetProperty("id").GetString() == "edited").Select(rule => (JsonElement?)rule).FirstOrDefault()
        : await server.GetAsync(Targets[target].Path);
}
