namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A model whose property has the name of a route's parameter.</summary>
public sealed class Selection
{
    public Guid Id { get; set; }

    public string? Name { get; set; }
}
