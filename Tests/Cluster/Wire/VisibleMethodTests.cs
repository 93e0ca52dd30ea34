using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml.Linq;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Wire;

/// <summary>The methods that completion offers on the three grains.</summary>
public sealed class VisibleMethodTests
{
    private static readonly Assembly[] Packages = [typeof(IBucketGrain).Assembly, typeof(Throttle.Client.InlineBucket).Assembly];

    public static TheoryData<Type> Grains() => [typeof(ITokenBucketGrain), typeof(ILeakyBucketGrain), typeof(IRuleGrain)];

    [Theory]
    [MemberData(nameof(Grains))]
    public void Methods_ThatAreVisible_ShowNoRulesVersionOrWireType(Type grain)
    {
        var methods = VisibleMethodsOf(grain);

        Assert.NotEmpty(methods);
        Assert.Empty(methods.Where(ShowsTheWire).Select(method => method.Name));
    }

    /// <summary>Orleans' SDK imports that namespace into every file.</summary>
    [Theory]
    [MemberData(nameof(Grains))]
    public void Methods_ThatAreVisible_NeedOnlyTheNamespaceOfOrleans(Type grain)
    {
        var namespaces = VisibleMethodsOf(grain).Select(method => method.DeclaringType!.Namespace);

        Assert.Equal(["Orleans"], namespaces.Distinct());
    }

    [Theory]
    [MemberData(nameof(Grains))]
    public void Comment_OfAGrain_ListsItsCallsAndATestedExample(Type grain)
    {
        var source = File.ReadLines(Path.Combine(Repository.Root, "Grains.Interfaces", $"{grain.Name}.cs"));
        var lines = source.Where(line => line.StartsWith("///", StringComparison.Ordinal)).Select(line => line[3..].Trim());
        var comment = XElement.Parse($"<comment>{string.Join('\n', lines)}</comment>");
        var tests = File.ReadLines(Path.Combine(Repository.Root, "Tests", "Cluster", "Client", "ClientExampleTests.cs"));

        var calls = VisibleMethodsOf(grain).Select(method => method.Name).ToHashSet(StringComparer.Ordinal);
        var listed = comment.Descendants("item").Elements("term").Select(term => term.Value).ToHashSet(StringComparer.Ordinal);
        var example = Assert.Single(comment.Descendants("code")).Value;

        Assert.Equal(calls, listed);
        Assert.Contains(example, string.Join('\n', tests.Select(line => line.Trim())), StringComparison.Ordinal);
    }

    private static MethodInfo[] VisibleMethodsOf(Type grain)
    {
        var own = grain.GetInterfaces().Append(grain).SelectMany(contract => contract.GetMethods());
        var all = Packages.SelectMany(package => package.GetExportedTypes()).SelectMany(type => type.GetMethods());
        var extensions = all.Where(method => method.IsDefined(typeof(ExtensionAttribute)) && Extends(method, grain));
        return [.. own.Concat(extensions).Where(IsVisible)];
    }

    private static bool Extends(MethodInfo method, Type grain)
    {
        var receiver = method.GetParameters()[0].ParameterType;
        var bounds = receiver.IsGenericParameter ? receiver.GetGenericParameterConstraints() : [receiver];
        return bounds.All(grain.IsAssignableTo);
    }

    private static bool IsVisible(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never;

    private static bool ShowsTheWire(MethodInfo method) => HasWireType(method.ReturnType)
        || method.GetParameters().Any(parameter => parameter.Name is "rulesVersion" or "caller" || HasWireType(parameter.ParameterType));

    private static bool HasWireType(Type type)
    {
        if (type.GetElementType() is { } element)
        {
            return HasWireType(element);
        }

        if (!Packages.Contains(type.Assembly))
        {
            return type.GenericTypeArguments.Any(HasWireType);
        }

        return !IsVisible(type) || type.GetProperties().Where(IsVisible).Any(property => HasWireType(property.PropertyType));
    }
}
