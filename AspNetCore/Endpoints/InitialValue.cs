using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The value that a property of a model, a controller or a page has before MVC binds it.</summary>
/// <remarks>
/// It is read from the IL of the constructors. Running one would have side effects, and its result could be that of one user or one day.
/// </remarks>
/// <param name="IsComputed">Whether only the application's code knows the value.</param>
/// <param name="Value">The constant; null if there is none.</param>
internal readonly record struct InitialValue(bool IsComputed, object? Value)
{
    private static readonly InitialValue Computed = new(IsComputed: true, Value: null);

    // A debug build returns a field through a local variable.
    private static readonly OpCode[] OfPlainGetter =
        [OpCodes.Ldarg_0, OpCodes.Ldfld, OpCodes.Stloc_0, OpCodes.Br_S, OpCodes.Ldloc_0, OpCodes.Ret];

    public static InitialValue Of(PropertyInfo property)
    {
        try
        {
            return FindField(property) is { } field ? Read(property, field) : Computed;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A static constructor has failed, or an assembly is missing.
            return Computed;
        }
    }

    private static MemberInfo? FindField(PropertyInfo property)
    {
        var getter = property.GetMethod is { } method ? Instruction.AllOf(method) : [];
        var loads = getter.FindAll(one => one.Code == OpCodes.Ldfld);
        return loads is [var only] && getter.TrueForAll(one => OfPlainGetter.Contains(one.Code)) ? only.Member : null;
    }

    private static InitialValue Read(PropertyInfo property, MemberInfo field)
    {
        var stored =
            from method in WithHelpers(ConstructorsOf(property.ReflectedType), property)
            let body = Instruction.AllOf(method)
            from place in Enumerable.Range(0, body.Count)
            where Sets(body[place], property, field)
            select method.IsConstructor ? ValueAt(body, place, property.PropertyType) : Computed;
        return stored.Distinct().ToList() switch
        {
            [] => default,
            [var only] => only,
            _ => Computed,
        };
    }

    /// <summary>MVC calls no constructor that copies a record.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "MVC calls these constructors, and cannot be trimmed.")]
    private static IEnumerable<ConstructorInfo> ConstructorsOf(Type? type)
    {
        var own = type?.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(constructor => constructor.GetParameters() is not [var only] || only.ParameterType != type);
        return own?.Concat(ConstructorsOf(type!.BaseType)) ?? [];
    }

    /// <summary>Adds the methods of the property's type that the constructors call, apart from its setter.</summary>
    private static List<MethodBase> WithHelpers(IEnumerable<MethodBase> constructors, PropertyInfo property)
    {
        var all = constructors.ToList();
        for (var i = 0; i < all.Count; i++)
        {
            var called = Instruction.AllOf(all[i]).Select(one => one.Member).OfType<MethodInfo>();
            var own = called.Where(method => method.DeclaringType?.IsAssignableFrom(property.ReflectedType) == true);
            all.AddRange([.. own.Where(method => property.SetMethod?.HasSameMetadataDefinitionAs(method) != true).Except(all)]);
        }

        return all;
    }

    private static bool Sets(Instruction instruction, PropertyInfo property, MemberInfo field)
    {
        var target = instruction.Code == OpCodes.Stfld ? field : property.SetMethod;
        return target is not null && instruction.Member?.HasSameMetadataDefinitionAs(target) == true;
    }

    private static InitialValue ValueAt(List<Instruction> body, int place, Type type)
    {
        var before = body[..place];
        if (before.Exists(one => one.MaySkip(body[place])))
        {
            return Computed;
        }

        var load = before.FindLastIndex(one => !OnlyConverts(one));
        if (load < 1 || before[load - 1].Code != OpCodes.Ldarg_0 || !before[load].TryGetConstant(out var value))
        {
            return Computed;
        }

        return new(IsComputed: false, ConvertTo(Nullable.GetUnderlyingType(type) ?? type, value));
    }

    private static bool OnlyConverts(Instruction instruction)
    {
        if (instruction.Code != OpCodes.Newobj)
        {
            return instruction.Code == OpCodes.Conv_I8;
        }

        var type = instruction.Member!.DeclaringType!;
        return type == typeof(decimal) || Nullable.GetUnderlyingType(type) is not null;
    }

    private static object? ConvertTo(Type type, object? value)
    {
        if (value is null || type.IsInstanceOfType(value))
        {
            return value;
        }

        return type.IsEnum ? Enum.ToObject(type, value) : Convert.ChangeType(value, type, CultureInfo.InvariantCulture);
    }
}
