using Orleans.Streams;

namespace Throttle.Tests.Cluster.Guest;

/// <inheritdoc cref="IInboxGrain"/>
public sealed class InboxGrain : Grain, IInboxGrain, IRemindable
{
    private readonly List<string> _received = [];

    public async Task StartAsync()
    {
        var stream = this.GetStreamProvider("memory").GetStream<string>("inbox", this.GetPrimaryKeyString());
        await stream.SubscribeAsync((text, _) => ReceiveAsync(text));
        await this.RegisterOrUpdateReminder("reminder", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
        this.RegisterGrainTimer(() => ReceiveAsync("timer"), TimeSpan.FromHours(1), Timeout.InfiniteTimeSpan);
    }

    public Task<string[]> ListAsync() => Task.FromResult(_received.ToArray());

    public Task ReceiveReminder(string reminderName, TickStatus status) => ReceiveAsync(reminderName);

    private Task ReceiveAsync(string text)
    {
        _received.Add(text);
        return Task.CompletedTask;
    }
}
