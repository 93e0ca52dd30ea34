using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.Server.Http;

/// <summary>The list of bodies for the serializer's generated code.</summary>
/// <remarks>Generated writers would never run, because the server's options have an encoder of their own.</remarks>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(Bodies.AcquireRequest))]
[JsonSerializable(typeof(Bodies.Answer))]
[JsonSerializable(typeof(Bodies.PauseAnswer))]
[JsonSerializable(typeof(Bodies.PauseRequest))]
[JsonSerializable(typeof(Bodies.StartAnswer))]
[JsonSerializable(typeof(Bodies.StartRequest))]
[JsonSerializable(typeof(Bodies.AuditPage))]
[JsonSerializable(typeof(Bodies.Bucket))]
[JsonSerializable(typeof(Bodies.BucketPage))]
[JsonSerializable(typeof(Bodies.ClearQueueRequest))]
[JsonSerializable(typeof(Bodies.ClockAnswer))]
[JsonSerializable(typeof(Bodies.ClockMove))]
[JsonSerializable(typeof(Bodies.Cluster))]
[JsonSerializable(typeof(Bodies.CreditAnswer))]
[JsonSerializable(typeof(Bodies.CreditRequest))]
[JsonSerializable(typeof(Bodies.DeadLettersRequest))]
[JsonSerializable(typeof(Bodies.DebitAnswer))]
[JsonSerializable(typeof(Bodies.EraseAnswer))]
[JsonSerializable(typeof(Bodies.EraseRequest))]
[JsonSerializable(typeof(Bodies.Explained))]
[JsonSerializable(typeof(Bodies.FactorRequest))]
[JsonSerializable(typeof(Bodies.FailedList))]
[JsonSerializable(typeof(Bodies.FaultyAnswer))]
[JsonSerializable(typeof(Bodies.HoldRequest))]
[JsonSerializable(typeof(Bodies.Live))]
[JsonSerializable(typeof(Bodies.LiveFrame))]
[JsonSerializable(typeof(Bodies.Override))]
[JsonSerializable(typeof(Bodies.OverridePage))]
[JsonSerializable(typeof(Bodies.OverrideRemoved))]
[JsonSerializable(typeof(Bodies.PutBackRequest))]
[JsonSerializable(typeof(Bodies.ReportStartedAnswer))]
[JsonSerializable(typeof(Bodies.ReportStartedRequest))]
[JsonSerializable(typeof(Bodies.Ready))]
[JsonSerializable(typeof(Bodies.RenewAnswer))]
[JsonSerializable(typeof(Bodies.RenewRequest))]
[JsonSerializable(typeof(Bodies.ResetAnswer))]
[JsonSerializable(typeof(Bodies.RenameRequest))]
[JsonSerializable(typeof(Bodies.ReturnAnswer))]
[JsonSerializable(typeof(Bodies.ReturnRequest))]
[JsonSerializable(typeof(Bodies.RollbackRequest))]
[JsonSerializable(typeof(Bodies.RuleDifference))]
[JsonSerializable(typeof(Bodies.RuleEffects))]
[JsonSerializable(typeof(Bodies.RuleSet))]
[JsonSerializable(typeof(Bodies.RuleVersions))]
[JsonSerializable(typeof(Bodies.SearchResult))]
[JsonSerializable(typeof(Bodies.Series))]
[JsonSerializable(typeof(Bodies.SettleAnswer))]
[JsonSerializable(typeof(Bodies.SettleRequest))]
[JsonSerializable(typeof(Bodies.TailEvent))]
[JsonSerializable(typeof(Bodies.Top))]
[JsonSerializable(typeof(Bodies.Usage))]
[JsonSerializable(typeof(Bodies.VersionAnswer))]
[JsonSerializable(typeof(Bodies.WhatIfForm))]
[JsonSerializable(typeof(Bodies.WhatIfStep))]
[JsonSerializable(typeof(Bodies.WorkAnswer))]
[JsonSerializable(typeof(Bodies.WorkCancelled))]
[JsonSerializable(typeof(Bodies.WorkCount))]
[JsonSerializable(typeof(Bodies.WorkPutBack))]
[JsonSerializable(typeof(Bodies.WorkQueue))]
[JsonSerializable(typeof(Bodies.WorkRemoved))]
internal sealed partial class HttpJson : JsonSerializerContext
{
    /// <summary>Adds the bodies of a front to the server's serializer, and makes the serializer strict.</summary>
    public static void AddTo(IServiceCollection services, JsonSerializerContext bodies) =>
        services.ConfigureHttpJsonOptions(json => AddTo(json.SerializerOptions, bodies));

    /// <summary>Adds bodies to a serializer, and makes it strict.</summary>
    public static void AddTo(JsonSerializerOptions options, JsonSerializerContext bodies)
    {
        options.TypeInfoResolverChain.Insert(0, bodies);
        options.AllowDuplicateProperties = false;
        options.NumberHandling = JsonNumberHandling.Strict;
        options.PropertyNameCaseInsensitive = false;
        options.RespectNullableAnnotations = true;
        options.RespectRequiredConstructorParameters = true;
        options.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
    }
}
