using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.Files;
using Throttle.Server.Http;

namespace Throttle.Server.Console;

/// <summary><c>/console/session</c>: shows who is signed in, and moves a token into the cookie or out of it.</summary>
internal static class SessionEndpoint
{
    /// <summary>Shows who is signed in</summary>
    public static Ok<ConsoleSession> Show(HttpContext context) => TypedResults.Ok(Of(context));

    /// <summary>Stores the token of this request in the cookie</summary>
    /// <remarks>The token comes in the header field Authorization, like in any other request. The caller was authenticated by it.</remarks>
    public static Ok<ConsoleSession> SignIn(HttpContext context)
    {
        if (TokenHandler.BearerOf(context.Request) is { } token)
        {
            TokenCookie.Write(context, token);
        }

        return TypedResults.Ok(Of(context));
    }

    /// <summary>Removes the cookie</summary>
    public static NoContent SignOut(HttpContext context)
    {
        TokenCookie.Delete(context);
        return TypedResults.NoContent();
    }

    private static ConsoleSession Of(HttpContext context)
    {
        var token = ((CallerIdentity)context.User.Identity!).Token;
        return new(token.Name, token.Scopes, token.Hash.Length > 0, context.RequestServices.GetRequiredService<IRules>() is ReadOnlyRules);
    }
}
