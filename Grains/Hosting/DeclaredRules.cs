using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Hosting;

/// <summary>The rules that this silo declares in its code, its configuration or a file. Safe for concurrent use.</summary>
internal sealed class DeclaredRules(SiloContext context, [FromKeyedServices(SiloRules.ServiceKey)] IRules? source = null)
{
    private volatile Tuple<RuleSet, Declaration>? _latest;

    /// <summary>Their source; null if the silo declares none.</summary>
    public IRules? Source => source;

    /// <summary>The present declaration. The silo must have a <see cref="Source"/>.</summary>
    public Declaration Own
    {
        get
        {
            var set = source!.Current;
            var latest = _latest;
            if (!ReferenceEquals(latest?.Item1, set))
            {
                // Rules from the cluster have passed through the wire form, and are compared with these.
                var rules = set.Rules.Select(rule => RuleWire.From(rule).ToRule());
                latest = new(set, Declaration.Of([.. rules]));
                _latest = latest;
            }

            return latest!.Item2;
        }
    }

    /// <summary>The first rules of a cluster that has none yet.</summary>
    public RuleSetWire Seed
    {
        get
        {
            if (source is null)
            {
                return RuleSetWire.From(context.Options.FirstRules);
            }

            var own = Own;
            return RuleSetWire.From(new(own.Rules)) with { Declarations = [own.Id], Declared = own.Id };
        }
    }

    /// <summary>Returns the answer to a silo that declares the rules with this id.</summary>
    public DeclarationWire Describe(string callersId)
    {
        if (source is null)
        {
            return new(Id: null, Rules: null);
        }

        var own = Own;
        return new(own.Id, own.Id == callersId ? null : [.. own.Rules.Select(RuleWire.From)]);
    }
}
