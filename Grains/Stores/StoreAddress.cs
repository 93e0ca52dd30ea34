using Throttle.Core;

namespace Throttle.Grains.Stores;

/// <summary>The parsed connection string of Redis or PostgreSQL. Its text names the store and its servers, and contains no secret.</summary>
internal abstract class StoreAddress(string text)
{
    /// <summary>Reads the connection string again, for its login; null unless it came from a file. It returns null if that fails.</summary>
    public Func<StoreAddress?>? Reread { get; set; }

    /// <summary>Returns a failure that names the store. It has no inner exception, which could quote a key.</summary>
    /// <param name="reason">The end of a sentence.</param>
    /// <param name="isRefusal">Whether waiting does not help.</param>
    public IOException Failure(string reason, bool isRefusal = false)
    {
        var message = $"{text} cannot be used: {Passwords.Hide(reason).TrimEnd('.')}.";
        return isRefusal ? new StoreRefusedException(message) : new IOException(message);
    }

    public sealed override string ToString() => text;
}
