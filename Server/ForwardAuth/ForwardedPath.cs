using System.Text.RegularExpressions;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Core.Text;
using Throttle.Server.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>Reads the target that a proxy names in a header.</summary>
internal static partial class ForwardedPath
{
    /// <summary>Returns the paths that the application may see; none without a target.</summary>
    /// <exception cref="ApiProblemException">The path is malformed, or it is ambiguous and the query refuses such paths.</exception>
    public static string[] ReadingsOf(string header, string? target, EncodedSlash? encodedSlash, OtherSpellings spellings)
    {
        if (target is null)
        {
            return [];
        }

        var hasParameters = target.Contains(';', StringComparison.Ordinal);
        if (!hasParameters && NormalForm.TryPath(target, encodedSlash.GetValueOrDefault(), out var only, out _))
        {
            return [only];
        }

        var readings = new PathReadings(target, encodedSlash.GetValueOrDefault());
        var fault = readings.Fault;
        if (fault is not null && encodedSlash != EncodedSlash.Refuse)
        {
            fault = FaultOf(PathText.WithoutQuery(target));
        }

        if (fault is not null)
        {
            var detail = $"{header} is '{ApiProblem.Shorten(target)}', which {fault}.";
            throw new ApiProblemException(new ApiProblem(400, "invalid-path", detail) { Field = header });
        }

        return readings.ReadAll(spellings);
    }

    private static string? FaultOf(string written)
    {
        if (written.Length > AttributeNames.MaxValueLength)
        {
            return $"has a path of more than {AttributeNames.MaxValueLength} characters";
        }

        return Malformed().IsMatch(written) ? "has %00, or a percent sign without two hexadecimal digits; use %25 for one" : null;
    }

    [GeneratedRegex("%00|%(?![0-9a-fA-F]{2})")]
    private static partial Regex Malformed();
}
