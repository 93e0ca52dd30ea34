namespace Throttle.Grains.Lifecycle;

/// <summary>Enters the methods of a silo's services as steps of its lifecycle. Orleans logs them under the service's name.</summary>
internal sealed class StepList(ISiloLifecycle lifecycle, IServiceProvider services)
{
    /// <summary>Adds a step of the start, unless the silo lacks the service.</summary>
    public void Start<T>(int stage, Func<T, CancellationToken, Task> step)
    {
        if (services.GetService(typeof(T)) is T service)
        {
            lifecycle.Subscribe(typeof(T).Name, stage, token => step(service, token));
        }
    }

    public void Start<T>(int stage, Action<T> step) => Start(stage, AsTask(step));

    /// <summary>Adds a step of the stop, unless the silo lacks the service. It runs if the start has reached its stage.</summary>
    public void Stop<T>(int stage, Func<T, CancellationToken, Task> step)
    {
        if (services.GetService(typeof(T)) is T service)
        {
            lifecycle.Subscribe(typeof(T).Name, stage, _ => Task.CompletedTask, token => step(service, token));
        }
    }

    public void Stop<T>(int stage, Action<T> step) => Stop(stage, AsTask(step));

    private static Func<T, CancellationToken, Task> AsTask<T>(Action<T> step) => (service, _) =>
    {
        step(service);
        return Task.CompletedTask;
    };
}
