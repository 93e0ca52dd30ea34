namespace Throttle.Server.RuleFiles;

/// <content>Lets a service provider that is disposed synchronously own the file.</content>
public sealed partial class RuleFile : IDisposable
{
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
