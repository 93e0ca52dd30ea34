using System.Runtime.CompilerServices;
using Throttle.Server.Access;
using Throttle.Server.Clocks;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Throttle.Server.Replay;
using Throttle.Server.RuleFiles;
using Throttle.Server.Webhooks;

// Programs that were compiled against 0.1.0 look for these types in this assembly.
[assembly: TypeForwardedTo(typeof(RuleFile))]
[assembly: TypeForwardedTo(typeof(RuleFileOptions))]
[assembly: TypeForwardedTo(typeof(RuleFileReader))]
[assembly: TypeForwardedTo(typeof(RuleFileReport))]
[assembly: TypeForwardedTo(typeof(RuleFileWriter))]
[assembly: TypeForwardedTo(typeof(SampleRules))]
[assembly: TypeForwardedTo(typeof(UnixFile))]

// So do programs that were compiled against 0.3.0 or earlier, for these.
[assembly: TypeForwardedTo(typeof(AccessScopes))]
[assembly: TypeForwardedTo(typeof(AccessToken))]
[assembly: TypeForwardedTo(typeof(ApiLimits))]
[assembly: TypeForwardedTo(typeof(DecimalSeconds))]
[assembly: TypeForwardedTo(typeof(DecisionJson))]
[assembly: TypeForwardedTo(typeof(Errors))]
[assembly: TypeForwardedTo(typeof(INodeState))]
[assembly: TypeForwardedTo(typeof(IReplayFormat))]
[assembly: TypeForwardedTo(typeof(IsoTime))]
[assembly: TypeForwardedTo(typeof(LineFault))]
[assembly: TypeForwardedTo(typeof(LineFaults))]
[assembly: TypeForwardedTo(typeof(OptionAttribute))]
[assembly: TypeForwardedTo(typeof(ReplayFormats))]
[assembly: TypeForwardedTo(typeof(ReplayInput))]
[assembly: TypeForwardedTo(typeof(ReplayLines))]
[assembly: TypeForwardedTo(typeof(ReplayOp))]
[assembly: TypeForwardedTo(typeof(ReplayPace))]
[assembly: TypeForwardedTo(typeof(ReplayTotals))]
[assembly: TypeForwardedTo(typeof(RequestForm))]
[assembly: TypeForwardedTo(typeof(RuleTotals))]
[assembly: TypeForwardedTo(typeof(SortedLines))]
[assembly: TypeForwardedTo(typeof(ThrottleApiOptions))]
[assembly: TypeForwardedTo(typeof(TimeSlices))]
[assembly: TypeForwardedTo(typeof(TokenPolicies))]
[assembly: TypeForwardedTo(typeof(TrafficReplay))]
[assembly: TypeForwardedTo(typeof(UnreadLine))]
[assembly: TypeForwardedTo(typeof(WebhookOptions))]
[assembly: TypeForwardedTo(typeof(WebhookProcessor))]
[assembly: TypeForwardedTo(typeof(WebhookSecret))]
[assembly: TypeForwardedTo(typeof(WebhookServices))]

// These are record structs, whose Equals and ToString the compiler writes without nullable annotations.
#pragma warning disable RS0041
[assembly: TypeForwardedTo(typeof(LineKey))]
[assembly: TypeForwardedTo(typeof(ReplayEntry))]
[assembly: TypeForwardedTo(typeof(TimeSlice))]
