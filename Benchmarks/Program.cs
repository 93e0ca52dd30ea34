using System.CommandLine;
using System.Globalization;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Benchmarks.Scenarios;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;

var scenarios = new Argument<string[]>("scenarios") { Description = "The names of the scenarios to run, or 'all' for those that measure speed.", HelpName = "NAME" };
scenarios.AcceptOnlyFromAmong([.. Scenario.All.Select(s => s.Name), "all"]);
var quick = new Option<bool>("--quick") { Description = "Run few and short rounds, for a first impression." };
var rounds = new Option<int?>("--rounds") { Description = "The number of rounds that count.", HelpName = "N" };
rounds.Validators.Add(result =>
{
    if (result.GetValueOrDefault<int?>() is < 1 or > 1_000)
    {
        result.AddError($"--rounds is {result.GetValueOrDefault<int?>()}; use 1 to 1000.");
    }
});
var processorTime = new Option<bool>("--processor-time") { Description = "Measure rates by the processor time of the contender, for a machine with other load." };
var markdown = new Option<FileInfo?>("--markdown") { Description = "Print Markdown. With a file, replace the tables between the file's markers instead; 'all' then runs only those.", HelpName = "FILE", Arity = ArgumentArity.ZeroOrOne };
var baseline = new Option<FileInfo>("--baseline")
{
    Description = "The throttle.dll of another release, which traffic, cold-start and ten-million then measure too.",
    HelpName = "FILE",
};
baseline.AcceptExistingOnly();

var root = new RootCommand("Compare Throttle with other rate limiters. The contenders take turns within one run, and the figures are medians.");
root.Add(scenarios);
root.Add(quick);
root.Add(rounds);
root.Add(processorTime);
root.Add(markdown);
root.Add(baseline);
root.SetAction(async (parsed, cancellationToken) =>
{
    var names = parsed.GetValue(scenarios)!;
    var effort = parsed.GetValue(quick) ? Effort.Quick : Effort.Full;
    effort = effort with { Rounds = parsed.GetValue(rounds) ?? effort.Rounds, IsByProcessorTime = parsed.GetValue(processorTime) };
    var session = new Session(effort, cancellationToken)
    {
        Baseline = parsed.GetValue(baseline)?.FullName,
    };
    var output = new Output(parsed.GetResult(markdown) is not null, parsed.GetValue(markdown));
    foreach (var scenario in Scenario.All.Where(s => (s.MeasuresSpeed && output.HasPlaceFor(s) && names.Contains("all", StringComparer.Ordinal)) || names.Contains(s.Name, StringComparer.Ordinal)))
    {
        try
        {
            await output.RunAsync(scenario, session);
        }
        catch (PlatformNotSupportedException e)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }
    }

    return 0;
});

var list = new Command("list", "List the scenarios.");
list.SetAction(_ =>
{
    foreach (var scenario in Scenario.All)
    {
        Console.WriteLine($"{scenario.Name,-13} {scenario.Description}");
    }
});
root.Add(list);

// The program starts itself with these commands.
var port = new Argument<int>("port");
var answer = new Command(ConstantAnswer.Command, "Serve a constant answer.") { port };
answer.Hidden = true;
answer.SetAction((parsed, _) => ConstantAnswer.ServeAsync(parsed.GetValue(port)));
root.Add(answer);
var what = new Argument<string>("what");
var count = new Argument<int>("count");
var memory = new Command(Memory.Command, "Print the memory that one bucket takes, in bytes.") { what, count };
memory.Hidden = true;
memory.SetAction((parsed, _) => Memory.PrintAsync(parsed.GetValue(what)!, parsed.GetValue(count)));
root.Add(memory);

return await root.Parse(args).InvokeAsync();
