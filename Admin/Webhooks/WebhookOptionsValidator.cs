using Microsoft.Extensions.Options;

namespace Throttle.Server.Webhooks;

/// <summary>Stops the start of an application whose options for webhooks have faults, and lists all of them.</summary>
internal sealed class WebhookOptionsValidator : IValidateOptions<WebhookOptions>
{
    public ValidateOptionsResult Validate(string? name, WebhookOptions options)
    {
        var faults = options.FindFaults();
        return faults.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(faults);
    }
}
