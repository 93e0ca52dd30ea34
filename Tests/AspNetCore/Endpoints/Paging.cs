using Microsoft.AspNetCore.Mvc;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A model whose property has an initializer.</summary>
public sealed class Paging
{
    [FromRoute]
    public int Id { get; set; } = 4;
}
