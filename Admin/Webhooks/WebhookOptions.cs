using System.ComponentModel.DataAnnotations;
using Throttle.Server.Hosting;

namespace Throttle.Server.Webhooks;

/// <summary>Options for the delivery of work to webhooks.</summary>
public sealed class WebhookOptions : IValidatableObject
{
    internal const int MostDeliveries = 10_000;
    private const string UnlessSet = "Unless it is set, a small reserve and each rule's deliver.concurrency come on top.";
    private const string Targets = "hosts such as hooks.example.com or *.example.com, networks such as 10.1.0.0/16, or *";

    /// <summary>The most concurrent deliveries in total, 256 by default. Each uses one connection.</summary>
    /// <remarks>
    /// A value that was set holds strictly, and an eighth of it is reserved for rules with few deliveries. Otherwise that reserve and each
    /// rule's <c>deliver.concurrency</c> come on top of the default. The configuration binder sets every property, even to its default.
    /// </remarks>
    [Option(
        "--webhook-max-deliveries",
        "N",
        $"The most concurrent deliveries to webhooks. Further deliveries wait, and their time-out starts only afterwards. {UnlessSet}")]
    [Range(1, MostDeliveries)]
    public int MaxDeliveries { get => TotalBound.Most; set => TotalBound = new(value, IsStrict: true); }

    /// <summary>The most concurrent deliveries to one scheme, host and port, 32 by default.</summary>
    /// <inheritdoc cref="MaxDeliveries" path="/remarks"/>
    [Option("--webhook-max-per-target", "N", $"The most concurrent deliveries to one scheme, host and port. {UnlessSet}")]
    [Range(1, MostDeliveries)]
    public int MaxDeliveriesPerTarget { get => TargetBound.Most; set => TargetBound = new(value, IsStrict: true); }

    /// <summary>
    /// The internal hosts and networks to which webhooks may connect, beside public addresses. Null allows all of them; a server that other
    /// machines can reach then allows none, and so does <c>AddThrottleWebhooks()</c> in an application.
    /// </summary>
    [Option(
        "--webhook-allow",
        "TARGET",
        "An internal host or network to which webhooks may connect, such as hooks.corp or 10.1.0.0/16; * for all. Public addresses are always allowed.",
        Range = Targets,
        Default = "*; none if other machines can reach the server")]
    public IReadOnlyList<string>? Allow { get; set; }

    /// <summary>The path of a file with the secret that signs deliveries; null, the default, sends them unsigned.</summary>
    [Option(
        "--webhook-secret-file",
        "FILE",
        "Sign deliveries to webhooks by the Standard Webhooks convention, with the secret in this file.",
        Range = $"the path of a file that holds {WebhookSecret.Range}")]
    public string? SecretFile { get; set; }

    /// <summary>The secret. It is read from the file if it is not set here.</summary>
    public WebhookSecret? Secret
    {
        get => field ??= SecretFile is null ? null : WebhookSecret.Read(SecretFile);
        set;
    }

    /// <summary>
    /// The path of a file with the credentials of receivers; null, the default, for none. A line such as
    /// <c>https://api.example.com Authorization: Bearer TOKEN</c> adds that header to deliveries to exactly that scheme, host and port.
    /// </summary>
    [Option(
        "--webhook-credentials-file",
        "FILE",
        "Send receivers of webhooks the credentials in this file. Each goes only to its own scheme, host and port.",
        Range = $"the path of a file with {WebhookCredentials.Range}")]
    public string? CredentialsFile { get; set; }

    /// <summary>The credentials in force. The first use reads the file.</summary>
    internal WebhookCredentials? Credentials
    {
        get => field ??= CredentialsFile is null ? null : WebhookCredentials.Read(CredentialsFile);
        set;
    }

    /// <summary>The name by which the user sets <see cref="Allow"/>, for messages.</summary>
    internal string AllowName { get; set; } = $"{nameof(WebhookOptions)}.{nameof(Allow)}";

    internal DeliveryBound TotalBound { get; private set; } = new(256, IsStrict: false);

    internal DeliveryBound TargetBound { get; private set; } = new(32, IsStrict: false);

    private IEnumerable<string> WrongTargets => (Allow ?? []).Where(entry => !WebhookTargets.IsTarget(entry ?? ""));

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var faults = FindFileFaults().Select(file => new ValidationResult($"{{{file.Option}}}: {file.Fault}")).ToList();
        if (WrongTargets.Any())
        {
            faults.Add(new(null, [nameof(Allow)]));
        }

        return faults;
    }

    /// <summary>Returns a sentence for each fault of options that a program has set in code.</summary>
    internal List<string> FindFaults()
    {
        var faults = new List<string>();
        CheckCount(nameof(MaxDeliveries), MaxDeliveries);
        CheckCount(nameof(MaxDeliveriesPerTarget), MaxDeliveriesPerTarget);
        faults.AddRange(WrongTargets.Select(entry => $"{AllowName} has '{entry}'; use {Targets}."));
        faults.AddRange(FindFileFaults().Select(file => $"{nameof(WebhookOptions)}.{file.Option}: {file.Fault}"));
        return faults;

        void CheckCount(string name, int count)
        {
            if (count is < 1 or > MostDeliveries)
            {
                faults.Add($"{nameof(WebhookOptions)}.{name} is '{count}'; use a whole number from 1 to {MostDeliveries}.");
            }
        }
    }

    private IEnumerable<(string Option, string Fault)> FindFileFaults()
    {
        if (FaultOf(() => Secret) is { } ofSecret)
        {
            yield return (nameof(SecretFile), ofSecret);
        }

        if (FaultOf(() => Credentials) is { } ofCredentials)
        {
            yield return (nameof(CredentialsFile), ofCredentials);
        }
    }

    private static string? FaultOf(Func<object?> read)
    {
        try
        {
            _ = read();
            return null;
        }
        catch (Exception e) when (e is ArgumentException or IOException or UnauthorizedAccessException)
        {
            return Errors.FirstLine(e);
        }
    }
}
