using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Streams;

namespace Throttle.Grains.Interfaces.Surrogates;

/// <summary>Lets Core's exceptions leave a grain with their types and properties. Only the rule set of an unknown rule stays behind.</summary>
[RegisterConverter]
internal sealed class ExceptionConverter :
    IConverter<FactorNotSettableException, ExceptionSurrogate>,
    IConverter<FailureException, ExceptionSurrogate>,
    IConverter<InvalidRequestsException, ExceptionSurrogate>,
    IConverter<InvalidRulesException, ExceptionSurrogate>,
    IConverter<PaymentRefusedException, ExceptionSurrogate>,
    IConverter<RegionException, ExceptionSurrogate>,
    IConverter<RuleVersionConflictException, ExceptionSurrogate>,
    IConverter<ThrottleRefusedException, ExceptionSurrogate>,
    IConverter<UnknownRuleException, ExceptionSurrogate>,
    IConverter<WorkQueueException, ExceptionSurrogate>
{
    public ExceptionSurrogate ConvertToSurrogate(in FactorNotSettableException value) => ExceptionSurrogate.Of(value);

    FactorNotSettableException IConverter<FactorNotSettableException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new FactorNotSettableException(surrogate.Message));

    public ExceptionSurrogate ConvertToSurrogate(in FailureException value) => ExceptionSurrogate.Of(value);

    FailureException IConverter<FailureException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new FailureException(Failure.Parse(surrogate.Message)));

    public ExceptionSurrogate ConvertToSurrogate(in InvalidRequestsException value) =>
        ExceptionSurrogate.Of(value, value.Faults.Select(fault => (fault.Index, (Exception)fault.Error)).ToArray());

    InvalidRequestsException IConverter<InvalidRequestsException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new InvalidRequestsException(
            [.. surrogate.At<(int Index, Exception Error)[]>(0).Select(fault => new RequestFault(fault.Index, (ArgumentException)fault.Error))]));

    public ExceptionSurrogate ConvertToSurrogate(in InvalidRulesException value) =>
        ExceptionSurrogate.Of(value, value.Faults.Select(fault => (fault.Path, fault.Message, fault.Line)).ToArray());

    InvalidRulesException IConverter<InvalidRulesException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new InvalidRulesException(
            [.. surrogate.At<(string Path, string Message, int Line)[]>(0).Select(fault => new RuleFault(fault.Path, fault.Message, fault.Line))]));

    public ExceptionSurrogate ConvertToSurrogate(in PaymentRefusedException value) => ExceptionSurrogate.Of(value, value.Decision);

    PaymentRefusedException IConverter<PaymentRefusedException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new PaymentRefusedException(surrogate.Message, surrogate.At<Decision?>(0)));

    public ExceptionSurrogate ConvertToSurrogate(in RegionException value) => ExceptionSurrogate.Of(value, value.IsPassing);

    RegionException IConverter<RegionException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new RegionException(surrogate.Message) { IsPassing = surrogate.At<bool>(0) });

    public ExceptionSurrogate ConvertToSurrogate(in RuleVersionConflictException value) => ExceptionSurrogate.Of(value, value.Expected, value.Current);

    RuleVersionConflictException IConverter<RuleVersionConflictException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new RuleVersionConflictException(surrogate.At<long>(0), surrogate.At<long>(1)));

    public ExceptionSurrogate ConvertToSurrogate(in ThrottleRefusedException value) => ExceptionSurrogate.Of(value, value.Decision);

    ThrottleRefusedException IConverter<ThrottleRefusedException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new ThrottleRefusedException(surrogate.At<Decision>(0)));

    public ExceptionSurrogate ConvertToSurrogate(in UnknownRuleException value) => ExceptionSurrogate.Of(value, value.RuleId);

    UnknownRuleException IConverter<UnknownRuleException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new UnknownRuleException(surrogate.Message, surrogate.At<string>(0)));

    public ExceptionSurrogate ConvertToSurrogate(in WorkQueueException value) => ExceptionSurrogate.Of(value, (int)value.Fault);

    WorkQueueException IConverter<WorkQueueException, ExceptionSurrogate>.ConvertFromSurrogate(in ExceptionSurrogate surrogate) =>
        surrogate.Trace(new WorkQueueException((WorkQueueFault)surrogate.At<int>(0), surrogate.Message));
}
