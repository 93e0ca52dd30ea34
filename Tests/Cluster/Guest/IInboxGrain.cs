namespace Throttle.Tests.Cluster.Guest;

/// <summary>A grain of the application with a stream, a timer and a reminder.</summary>
[Alias("tests.IInboxGrain")]
public interface IInboxGrain : IGrainWithStringKey
{
    [Alias("Start")]
    Task StartAsync();

    [Alias("List")]
    Task<string[]> ListAsync();
}
