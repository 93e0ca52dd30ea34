using Throttle.Core.Outlines;
using Throttle.Core.Rules;
using Throttle.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>Reads an application's description of its endpoints. The limits bound the work and the size of the answer.</summary>
internal static class RemoteOutlines
{
    private const int MaxPathBases = 32;
    private const int MaxPaths = 10_000;
    private const int MaxNamedRules = 2_000;
    private const int MaxMethods = 16;
    private const int MaxRoutes = 2;
    private const int MaxFormValues = 16;
    private const int MaxTextLength = 1_000;

    /// <exception cref="ApiProblemException">A field is out of range.</exception>
    public static ApplicationOutline Read(Wire.CompareEndpointsRequest request)
    {
        if (request.IgnoredSpelling > (uint)(IgnoredSpelling.Names | IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash))
        {
            throw Invalid("ignored_spelling", $"{request.IgnoredSpelling}", "0 to 7");
        }

        CheckList("path_bases", request.PathBases, MaxPathBases, MaxTextLength);
        CheckList("attributes", request.Attributes, ApiLimits.MaxAttributes, ApiLimits.MaxNameLength);

        // Each path is compared without a base, and behind each base.
        var mostPaths = MaxPaths / (request.PathBases.Count + 1);
        CheckCount("handlers", request.Handlers.Count, "handlers", mostPaths);
        CheckCount("handlers", request.Handlers.Sum(handler => handler.Paths.Count), "paths", mostPaths);
        CheckCount("pages", request.Pages.Sum(page => page.Rules.Count), "rules", MaxNamedRules);
        var handlers = request.Handlers.Select(Read).ToList();
        var pages = request.Pages.Select(Read).ToList();
        return new(handlers, pages, request.PathBases, (IgnoredSpelling)request.IgnoredSpelling)
        {
            Attributes = request.Attributes,
            HasAttributeCode = request.HasAttributeCode,
        };
    }

    private static HandlerPath[] Read(Wire.Handler handler, int index) =>
        [.. handler.Paths.Select((path, i) => Read(path, $"handlers[{index}].paths[{i}]"))];

    private static HandlerPath Read(Wire.HandlerPath path, string field)
    {
        CheckText($"{field}.endpoint", path.Endpoint, MaxTextLength);
        CheckText($"{field}.pattern", path.Pattern, MaxTextLength);
        CheckText($"{field}.example", path.Example, MaxTextLength);
        CheckList($"{field}.methods", path.Methods, MaxMethods, ApiLimits.MaxNameLength);
        CheckList($"{field}.routes", path.Routes, MaxRoutes, MaxTextLength);
        CheckList($"{field}.form_values", path.FormValues, MaxFormValues, ApiLimits.MaxNameLength);
        return new(path.Endpoint, path.Pattern, path.Example, path.Values, path.Methods, path.ReadsQuery, path.Routes)
        {
            FormValues = path.FormValues,
        };
    }

    private static PageOutline Read(Wire.Page page, int index)
    {
        CheckText($"pages[{index}].name", page.Name, MaxTextLength);
        CheckList($"pages[{index}].rules", page.Rules, MaxNamedRules, MaxTextLength);
        CheckList($"pages[{index}].methods", page.Methods, MaxMethods, ApiLimits.MaxNameLength);
        return new(page.Name, page.Rules, page.Methods);
    }

    private static void CheckList(string field, IReadOnlyList<string> texts, int mostTexts, int mostCharacters)
    {
        CheckCount(field, texts.Count, "values", mostTexts);
        foreach (var text in texts)
        {
            CheckText($"A value in {field}", text, mostCharacters);
        }
    }

    private static void CheckText(string field, string text, int most) => CheckCount(field, text.Length, "characters long", most);

    private static void CheckCount(string field, int count, string unit, int most)
    {
        if (count > most)
        {
            throw Invalid(field, $"{count} {unit}", $"0 to {most}");
        }
    }

    private static ApiProblemException Invalid(string field, string value, string allowed) =>
        new(ApiProblem.InvalidField(field, value, allowed));
}
