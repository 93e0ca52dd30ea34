namespace Throttle.Core.Rules.Matching;

/// <summary>The form in which an attribute's values are compared with patterns. Keys have the values themselves.</summary>
internal readonly record struct ValueForm(bool IsAddress, bool IgnoresCase)
{
    public static ValueForm Of(string attribute, IgnoredSpelling ignored) =>
        new(AddressText.IsAddressAttribute(attribute), Spelling.IsRouteInAnyCase(attribute, ignored));

    public string Normalize(string value)
    {
        if (IsAddress)
        {
            return AddressText.Canonicalize(value);
        }

        return IgnoresCase ? Spelling.Fold(value) : value;
    }
}
