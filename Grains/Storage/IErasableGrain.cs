namespace Throttle.Grains.Storage;

/// <summary>A grain with data about customers.</summary>
[Alias("throttle.IErasableGrain")]
internal interface IErasableGrain : IGrainWithStringKey
{
    /// <summary>Removes a customer from memory and storage. A bucket belongs to one customer, and is erased whole.</summary>
    /// <param name="value">See <see cref="Core.Rules.CustomerKeys.Value"/>.</param>
    /// <param name="attribute">See <see cref="Core.Rules.CustomerKeys.Attribute"/>.</param>
    /// <param name="formerKeys">See <see cref="Core.Rules.FormerKeys.Rows"/>.</param>
    /// <exception cref="InvalidOperationException">Storage has failed. The message is that of the failure.</exception>
    [Alias("Erase")]
    Task EraseAsync(string value, string? attribute, string[][]? formerKeys);
}
