namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>The reading calls of which views, lists and explanations consist.</summary>
internal enum ViewKind
{
    PeekWithPlan,
    PeekByKey,
    Inspect,
    Standing,
    Holders,
    List,
}
