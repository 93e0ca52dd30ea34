namespace Throttle.Testing.Book;

/// <summary>Names the operations of the product that a step takes: operations on buckets, and methods as <c>Type.Method</c>.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class TakesAttribute(params string[] operations) : Attribute
{
    public string[] Operations => operations;
}
