using System.Security.Cryptography;
using System.Text;
using Throttle.Core.Rules;

namespace Throttle.Grains.Rules;

/// <summary>The rules that one release of an application declares.</summary>
/// <param name="Id">Their fingerprint.</param>
/// <param name="Rules">The rules, in order.</param>
internal sealed record Declaration(string Id, IReadOnlyList<Rule> Rules)
{
    private const int IdBytes = 12;

    /// <summary>The fingerprint is that of a rule file, so it stays the same when Throttle is upgraded.</summary>
    public static Declaration Of(IReadOnlyList<Rule> rules)
    {
        var text = RuleFields.ToJson(rules).ToJsonString();
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(text));
        return new(Convert.ToHexStringLower(hash, 0, IdBytes), rules);
    }
}
