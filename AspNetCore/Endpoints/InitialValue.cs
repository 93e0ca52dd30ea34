using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Reads the value that a property of a model, a controller or a page has before MVC binds it.</summary>
/// <remarks>Only an instance shows the result of an initializer. It gets its own scope, so that no request sees its services.</remarks>
internal static class InitialValue
{
    /// <summary>Returns false if the constructor or the property fails.</summary>
    public static bool TryRead(PropertyInfo property, bool isOfModel, IServiceProvider services, out object? value)
    {
        var scope = services.CreateAsyncScope();
        object? instance = null;
        try
        {
            instance = isOfModel ? CreateModel(property.ReflectedType!) : CreateHandler(property.ReflectedType!, scope.ServiceProvider);
            value = property.GetValue(instance);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            value = null;
            return false;
        }
        finally
        {
            _ = DisposeAsync(instance, scope);
        }
    }

    /// <summary>MVC passes a record the values of the request, which may all be missing.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "MVC calls this constructor, and cannot be trimmed.")]
    private static object? CreateModel(Type type)
    {
        var constructor = type.GetConstructors().MinBy(one => one.GetParameters().Length);
        return constructor?.Invoke(new object?[constructor.GetParameters().Length]);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "MVC calls this constructor, and cannot be trimmed.")]
    private static object CreateHandler(Type type, IServiceProvider services) => ActivatorUtilities.CreateInstance(services, type);

    private static async Task DisposeAsync(object? instance, AsyncServiceScope scope)
    {
        await using (scope.ConfigureAwait(false))
        {
            if (instance is IAsyncDisposable disposable)
            {
                await disposable.DisposeAsync().ConfigureAwait(false);
            }
            else
            {
                (instance as IDisposable)?.Dispose();
            }
        }
    }
}
