using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;

namespace Throttle.Client.Buckets;

/// <summary>Stands in for the operations that silos of version 0.2.0 lack, while the cluster has such silos. They can only cancel a whole request.</summary>
internal static class SecondFormat
{
    public static async ValueTask<Answer<TResult>> RunAsync<TResult>(
        Dispatcher dispatcher, BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        if ((op is WithdrawOp { IsFirstCall: true } withdraw ? withdraw.Id : (op as RefundOp)?.Request) is not { } request)
        {
            return Answer<TResult>.Failed(Failure.Of(FailureReason.Upgrading));
        }

        var settled = await dispatcher.RunAsync(call, new SettleOp(request, Units: 0), cancellationToken).ConfigureAwait(false);
        var returned = settled.Value.Returned;
        return settled.IsAnswered ? new((TResult)(op is WithdrawOp ? returned : (object)new RefundResult(default, returned > 0, returned))) : settled.Without<TResult>();
    }
}
