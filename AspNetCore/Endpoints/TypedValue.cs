using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>A parameter of a route whose handler cannot tell some texts apart.</summary>
/// <param name="Name">The name of the parameter.</param>
/// <param name="Form">Gives a text of its type one spelling.</param>
/// <param name="Fallback">Knows the value for other texts; null if they do not reach the handler.</param>
internal sealed record TypedValue(string Name, Func<string, string> Form, BindingFallback? Fallback = null)
{
    /// <summary>The code of its type, if that alone makes the form; otherwise null.</summary>
    public OwnTypeForm? OwnType { get; } = Form.Target as OwnTypeForm;

    /// <summary>Returns that of a parameter; null if each text is another value.</summary>
    public static TypedValue? Of(Endpoint endpoint, RoutePatternParameterPart parameter)
    {
        if (parameter.IsCatchAll)
        {
            return null;
        }

        var type = HandlerParameters.TypeOf(endpoint, parameter.Name);
        var form = FormOf(endpoint, parameter, type);
        var fallback = form is not null || type == typeof(string) ? BindingFallback.Of(endpoint, parameter.Name) : null;
        return form is null && fallback is null ? null : new(parameter.Name, form ?? (text => text), fallback);
    }

    /// <summary>Returns the one spelling of the value that the handler gets for a text.</summary>
    public string Normalize(string text, HttpRequest request) => Form(Fallback?.FindFor(text, request) ?? text);

    private static Func<string, string>? FormOf(Endpoint endpoint, RoutePatternParameterPart parameter, Type? type)
    {
        var standard = RouteValueForms.Of(parameter, type);

        // The converter of an enum may know further names.
        var isEnum = type is not null && (Nullable.GetUnderlyingType(type) ?? type).IsEnum;
        var own = standard is null || isEnum ? OwnTypeForm.Of(endpoint, type) : null;
        if (own is null)
        {
            return standard;
        }

        return standard is null ? own.Spell : text => standard(own.Spell(text));
    }
}
