using Microsoft.AspNetCore.Mvc;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A model that MVC binds by its constructor.</summary>
public sealed record RoutedSelection([FromRoute] int Id, string? Name);
