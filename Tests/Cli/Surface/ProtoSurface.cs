using Google.Protobuf.Reflection;
using Throttle.Server;
using static System.FormattableString;

namespace Throttle.Tests.Cli.Surface;

/// <summary>Lists the services, messages and enumerations in the descriptors that are compiled into the server.</summary>
internal static class ProtoSurface
{
    public static IEnumerable<string> Read() => typeof(ThrottleServer).Assembly.GetTypes()
        .Select(type => type.GetProperty("Descriptor", typeof(FileDescriptor))?.GetValue(null))
        .OfType<FileDescriptor>()
        .SelectMany(file => file.Services.SelectMany(service => service.Methods).Select(Describe)
            .Concat(file.MessageTypes.SelectMany(Describe))
            .Concat(file.EnumTypes.SelectMany(Describe)));

    private static string Describe(MethodDescriptor method) =>
        $"{method.FullName}({(method.IsClientStreaming ? "stream " : "")}{method.InputType.FullName})"
        + $" returns {(method.IsServerStreaming ? "stream " : "")}{method.OutputType.FullName}";

    private static IEnumerable<string> Describe(MessageDescriptor message) =>
        [.. message.Fields.InFieldNumberOrder().Select(Describe), .. message.NestedTypes.SelectMany(Describe), .. message.EnumTypes.SelectMany(Describe)];

    private static IEnumerable<string> Describe(EnumDescriptor type) => type.Values.Select(value => Invariant($"{value.FullName} = {value.Number}"));

    private static string Describe(FieldDescriptor field)
    {
        var label = field switch
        {
            { IsRepeated: true } => "repeated ",
            { RealContainingOneof: { } group } => $"oneof {group.Name} ",
            { ContainingOneof: not null } => "optional ",
            _ => "",
        };
        var type = field.FieldType switch
        {
            FieldType.Message => field.MessageType.FullName,
            FieldType.Enum => field.EnumType.FullName,
            var scalar => scalar.ToString().ToLowerInvariant(),
        };
        return Invariant($"{field.FullName} = {field.FieldNumber}: {label}{type}");
    }
}
