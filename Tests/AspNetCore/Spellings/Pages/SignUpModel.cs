using Microsoft.AspNetCore.Mvc.RazorPages;
using Throttle.AspNetCore.Requests;

namespace Throttle.Tests.AspNetCore.Spellings.Pages;

/// <summary>A form and its handler, which are one endpoint.</summary>
[Throttle(Rule)]
public sealed class SignUpModel : PageModel
{
    public const string Rule = "sign-up";

    public void OnGet() => HandlerRuns.Count(HttpContext, "sign-up-form");

    public void OnPost() => HandlerRuns.Count(HttpContext, "sign-up");
}
