namespace Throttle.Benchmarks.Measuring;

/// <summary>One run of the command: the number and length of its rounds, and the tables so far.</summary>
/// <param name="effort">The number and the length of the rounds.</param>
/// <param name="cancellationToken">Ends the run between two rounds.</param>
internal sealed class Session(Effort effort, CancellationToken cancellationToken)
{
    /// <summary>The number and the length of the rounds.</summary>
    public Effort Effort => effort;

    /// <summary>The <c>throttle.dll</c> of another release to measure beside this build; null for none.</summary>
    public string? Baseline { get; init; }

    /// <summary>The tables of the current scenario.</summary>
    public List<ResultTable> Tables { get; } = [];

    /// <summary>Adds an empty table.</summary>
    public ResultTable AddTable(params string[] columns)
    {
        Tables.Add(new(columns));
        return Tables[^1];
    }

    /// <summary>Adds a row to a table, and reports it as progress.</summary>
    public void AddRow(ResultTable table, string[] cells)
    {
        table.Rows.Add(cells);
        Progress(string.Join(" | ", cells));
    }

    /// <summary>Reports the current measurement on standard error.</summary>
    public void Progress(string what)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Console.Error.WriteLine($"  {what}");
    }

    /// <summary>Measures contenders in turn, round by round, so that a change of the machine's speed affects all of them.</summary>
    /// <returns>The rates of each contender, one for each round.</returns>
    public async Task<double[][]> MeasureAsync(IReadOnlyList<Contender> contenders)
    {
        var figures = contenders.Select(_ => new double[effort.Rounds]).ToArray();
        for (var round = -effort.WarmUpRounds; round < effort.Rounds; round++)
        {
            for (var i = 0; i < contenders.Count; i++)
            {
                cancellationToken.ThrowIfCancellationRequested();

                // Every second round runs in reverse order, so that no contender always follows the same one.
                var place = round % 2 == 0 ? i : contenders.Count - 1 - i;
                var rate = await MeasureAsync(contenders[place]);
                if (round >= 0)
                {
                    figures[place][round] = rate;
                }
            }
        }

        return figures;
    }

    private async Task<double> MeasureAsync(Contender contender)
    {
        var before = ProcessorTime.Of(contender.Processes);
        var measured = await contender.MeasureAsync(effort.RoundTime);
        return measured.Decisions / (effort.IsByProcessorTime ? ProcessorTime.Of(contender.Processes) - before : measured.Seconds);
    }
}
