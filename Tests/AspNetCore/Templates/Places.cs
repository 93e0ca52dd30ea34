using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.SignalR;
using Throttle.AspNetCore.Requests;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>Every place where an application can put the attribute. MVC finds only controllers that are not nested, so the test adds them itself.</summary>
public static class Places
{
    [Throttle("one")]
    public static string Handler() => "in";

    [Throttle("one")]
    public static Task Delegate(HttpContext context) => context.Response.WriteAsync("in");

    public static RequestDelegate Branch() => [Throttle("one")] (context) => context.Response.WriteAsync("in");

    public interface IContract
    {
        [Throttle("one")]
        string Run();
    }

    [Throttle("one")]
    public static class Handlers
    {
        public static string Run() => "in";
    }

    public sealed class Service : IContract
    {
        [Throttle("one")]
        public string Run() => "in";
    }

    [Throttle("one")]
    public sealed class WholeController : Controller
    {
        [HttpGet("/controller")]
        public string Run() => "in";
    }

    public sealed class PartController : Controller
    {
        [Throttle("one")]
        [HttpGet("/action")]
        public string Run() => Help();

        [Throttle("one")]
        [NonAction]
        public string Help() => "in";
    }

    [Throttle("one")]
    public sealed class WholePage : PageModel;

    [Throttle("one")]
    public sealed class CompiledPage : Page
    {
        public override Task ExecuteAsync() => Task.CompletedTask;
    }

    public sealed class PartPage : PageModel
    {
        [Throttle("one")]
        public IActionResult OnPost() => Page();
    }

    [Throttle("one")]
    [Microsoft.AspNetCore.Components.Route("/component")]
    public sealed class RoutedComponent : ComponentBase
    {
        [Throttle("one")]
        public void Click() => StateHasChanged();
    }

    [Throttle("one")]
    public sealed class InnerComponent : ComponentBase;

    public sealed class Root : ComponentBase;

    [Throttle("one")]
    public sealed class WholeHub : Hub;

    public sealed class PartHub : Hub
    {
        [Throttle("one")]
        public string Send() => "in";

        [Throttle("one")]
        public override Task OnConnectedAsync() => Clients.Caller.SendAsync("Hello");
    }
}
