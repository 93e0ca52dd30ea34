using Throttle.Core.Outlines;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>Writes the endpoints of an application as a message.</summary>
internal static class OutlineMessages
{
    public static Wire.CompareEndpointsRequest MessageOf(ApplicationOutline outline) => new()
    {
        Handlers = { outline.Handlers.Select(MessageOf) },
        Pages = { outline.Pages.Select(MessageOf) },
        PathBases = { outline.PathBases },
        IgnoredSpelling = (uint)outline.Ignored,
        Attributes = { outline.Attributes },
        HasAttributeCode = outline.HasAttributeCode,
    };

    private static Wire.Handler MessageOf(HandlerPath[] paths) => new() { Paths = { paths.Select(MessageOf) } };

    private static Wire.HandlerPath MessageOf(HandlerPath path) => new()
    {
        Endpoint = path.Endpoint,
        Pattern = path.Pattern,
        Example = path.Example,
        Values = (uint)path.Values,
        Methods = { path.Methods },
        ReadsQuery = path.ReadsQuery,
        Routes = { path.Routes },
        FormValues = { path.FormValues },
    };

    private static Wire.Page MessageOf(PageOutline page) => new() { Name = page.Name, Rules = { page.Rules }, Methods = { page.Methods } };
}
