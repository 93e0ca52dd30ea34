using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Throttle.Core;

/// <summary>Finds the places where an application has put a <c>[Throttle]</c> attribute, so that its start can warn of those without an effect.</summary>
internal static class AttributeUses
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    /// <summary>Returns the types and methods that have an attribute. A program that was compiled ahead of time cannot list them.</summary>
    /// <param name="attribute">The attribute.</param>
    /// <param name="application">The name of the application's assembly. It is searched with the loaded assemblies that it refers to.</param>
    /// <param name="more">Further types to search.</param>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Code that was trimmed has no limit to lose.")]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Code that was trimmed has no limit to lose.")]
    public static IEnumerable<MemberInfo> Find(Type attribute, string? application, IEnumerable<Type> more) =>
        (RuntimeFeature.IsDynamicCodeSupported ? UsersOf(attribute.Assembly.GetName().Name, application).SelectMany(TypesOf) : [])
            .Union(more).SelectMany(type => MembersWith(attribute, type));

    /// <summary>Whether an application refers to the package of an attribute.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Code that was trimmed has no limit to lose.")]
    public static bool IsKnownTo(Type attribute, string? application) =>
        RuntimeFeature.IsDynamicCodeSupported && UsersOf(attribute.Assembly.GetName().Name, application).Any();

    /// <summary>
    /// Whether the code of an application may use one of some types of this assembly. It is true unless the search shows otherwise.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Code that was trimmed uses nothing.")]
    public static bool MayUse(Type[] types, string? application)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || IsLibrary(application))
        {
            return true;
        }

        var users = UsersOf(typeof(AttributeUses).Assembly.GetName().Name, application).ToList();
        users.RemoveAll(user => user.GetName().Name is "Throttle.AspNetCore" or "Throttle.Hosting" or "Throttle.RuleFiles");
        return users.Exists(user => RefersTo(user.ManifestModule, types));
    }

    /// <summary>Names a type or a method for people. A lambda has the name of the type in which it is written.</summary>
    public static string NameOf(MemberInfo member) => member switch
    {
        Type { DeclaringType: { } outer, Name: ['<', ..] } => NameOf(outer),
        Type type => type.Name,
        { Name: ['<', ..] } => $"a lambda or local function of {NameOf(member.DeclaringType!)}",
        _ => $"{NameOf(member.DeclaringType!)}.{member.Name}",
    };

    [RequiresUnreferencedCode("Lists references.")]
    private static IEnumerable<Assembly> UsersOf(string? package, string? application)
    {
        var loaded = AppDomain.CurrentDomain.GetAssemblies().Where(assembly => !assembly.IsDynamic)
            .ToLookup(assembly => assembly.GetName().Name, StringComparer.Ordinal);
        var (seen, next) = (new HashSet<string?>(StringComparer.Ordinal), new Stack<string?>([application]));
        while (next.TryPop(out var name))
        {
            foreach (var assembly in seen.Add(name) && !IsLibrary(name) ? loaded[name] : [])
            {
                var references = Array.ConvertAll(assembly.GetReferencedAssemblies(), reference => reference.Name);
                Array.ForEach(references, next.Push);
                if (references.Contains(package, StringComparer.Ordinal))
                {
                    yield return assembly;
                }
            }
        }
    }

    /// <summary>Whether an assembly is known to have no such attribute. Searching it would only delay the start.</summary>
    public static bool IsLibrary(string? name) =>
        name is null or "throttle" or "Throttle.Silo" or "Throttle.Server" or "Throttle.Admin" or "Throttle.Grains" or "Throttle.Testing"
        || name.Split('.')[0] is "System" or "Microsoft" or "Orleans";

    /// <summary>Goes through the table of the types that a module refers to. Only an exception tells where it ends.</summary>
    [RequiresUnreferencedCode("Resolves tokens.")]
    private static bool RefersTo(Module module, Type[] types)
    {
        const int FirstTypeReference = 0x0100_0001;
        try
        {
            var token = FirstTypeReference;
            while (!types.Contains(module.ResolveType(token)))
            {
                token++;
            }

            return true;
        }
        catch (ArgumentOutOfRangeException)
        {
            return false;
        }
        catch (Exception e) when (e is TypeLoadException or IOException or ArgumentException)
        {
            return true;
        }
    }

    [RequiresUnreferencedCode("Lists types.")]
    private static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>();
        }
    }

    [RequiresUnreferencedCode("Lists methods.")]
    private static MemberInfo[] MembersWith(Type attribute, Type type)
    {
        try
        {
            return [.. type.GetMethods(Declared).Prepend<MemberInfo>(type).Where(member => member.IsDefined(attribute, inherit: false))];
        }
        catch (Exception e) when (e is TypeLoadException or IOException)
        {
            // The type refers to an assembly that the application does not ship.
            return [];
        }
    }
}
