using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>The controllers of a site with MVC's default route. They are nested, so that only their own tests find them.</summary>
public static class Site
{
    public sealed class HomeController : Controller
    {
        public string Index() => "home";

        public string Privacy() => "privacy";
    }

    public sealed class AccountController : Controller
    {
        public string Login() => "login";
    }

    public sealed class OrdersController : Controller
    {
        public string Details(int? id) => $"order {id}";

        public string Show([FromRoute] int? id) => $"order {id}";

        public string Named(string? id) => $"order {id}";

        public string Find([FromQuery] int? id) => $"order {id}";
    }

    public sealed class CatalogController : Controller
    {
        public string List(int id = 1) => $"{id}";

        public string Day([FromRoute] DayOfWeek id = DayOfWeek.Friday) => $"{id}";

        public string Price([FromRoute] decimal id) => $"{id}";

        public string Model(Selection selection) => $"{selection?.Id}";

        public string Color([FromRoute] ConsoleColor id) => $"{id}";

        public string Date([FromRoute] DateOnly id) => $"{id:O}";

        public string Time([FromRoute] TimeOnly id) => $"{id:O}";

        public string Span([FromRoute] TimeSpan id) => $"{id}";

        public string Ratio([FromRoute] double id) => $"{id}";

        public string Edit([FromRoute] Guid id, Selection selection) => $"{id} {selection?.Id}";

        public string Create([Bind("Name")] Selection selection) => $"{selection?.Id}";

        public string Rename(RoutedSelection selection) => $"{selection?.Id}";

        public string Language([FromRoute] string id = "en") => id;

        public string Shirt([FromRoute] ShirtSize id) => $"{id}";

        public string Ticket([FromRoute] TicketId id) => $"{id}";

        public string Paged(Paging paging) => $"{paging?.Id}";

        public string Coded([ModelBinder<InvalidValueTests.LengthBinder>] int id) => $"{id}";
    }

    public sealed class ArchiveController : Controller
    {
        [FromRoute]
        public string? Id { get; set; } = "all";

        public string Tag() => $"{Id}";
    }

    public sealed class ProfileController(IWebHostEnvironment environment) : Controller
    {
        [FromRoute]
        public string? Id { get; set; } = environment.EnvironmentName;

        [FromRoute]
        public int Year { get; set; } = environment.EnvironmentName.Length;

        [HttpGet("/report/{year?}")]
        public string Report() => $"{Year}";

        [HttpGet("/profile/{id?}")]
        public string Show() => $"{Id}";
    }

    [ApiController]
    [Route("api/[controller]")]
    public sealed class ValuesController : ControllerBase
    {
        [HttpGet]
        public string Get() => "values";

        [HttpGet("/signin")]
        [HttpGet("/logon")]
        public string SignIn() => "signed in";

        [HttpGet("/goods/{id}")]
        [HttpGet("/articles/{id}")]
        public string Article(string id) => id;

        [HttpGet("/goods/export")]
        public string Export() => "export";

        [HttpGet("/pages/{id?}")]
        public string Page(int? id) => $"page {id}";

        [HttpGet("/sheets/{id?}")]
        public string Sheet(int id = 1) => $"sheet {id}";

        [HttpGet("/shirts/{id}")]
        public string Shirt(ShirtSize id) => $"{id}";

        [HttpGet("/rest/v{version:apiVersion}/dual")]
        [HttpGet("/rest/dual")]
        public string Dual() => "dual";
    }

    public sealed class ShopController : Controller
    {
        [HttpGet("/item/{id}")]
        [HttpGet("/item")]
        public string Item(int id) => $"item {id}";

        [HttpPost("/shops/{shop}/buy/{id}")]
        public string Buy([FromRoute] string shop, int id) => $"{shop} {id}";
    }
}
