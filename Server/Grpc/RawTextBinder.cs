using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Throttle.Server.Http;

namespace Throttle.Server.Grpc;

/// <summary>Binds methods that accept any bytes in strings. A byte that is not UTF-8 is read as its percent escape, such as <c>%E9</c>.</summary>
/// <remarks>A proxy copies the headers of end users into strings, and the standard parser would fail the whole call. Message types must not be recursive.</remarks>
internal sealed class RawTextBinder(ServiceBinderBase inner) : ServiceBinderBase
{
    public override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        inner.AddMethod(Lenient(method), handler);

    public override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        inner.AddMethod(Lenient(method), handler);

    private static Method<TRequest, TResponse> Lenient<TRequest, TResponse>(Method<TRequest, TResponse> method)
    {
        var type = ((IMessage)Activator.CreateInstance<TRequest>()!).Descriptor;
        var marshaller = new Marshaller<TRequest>(method.RequestMarshaller.ContextualSerializer, context => (TRequest)Parse(type, context.PayloadAsReadOnlySequence()));
        return new(method.Type, method.ServiceName, method.Name, marshaller, method.ResponseMarshaller);
    }

    private static IMessage Parse(MessageDescriptor type, ReadOnlySequence<byte> bytes)
    {
        try
        {
            return type.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return type.Parser.ParseFrom(Repair(type, bytes.ToArray()));
        }
    }

    private static ByteString Repair(MessageDescriptor type, byte[] message)
    {
        using var repaired = new MemoryStream();
        using var input = new CodedInputStream(message);
        using var output = new CodedOutputStream(repaired, bufferSize: 64, leaveOpen: true);
        for (var start = 0; input.ReadTag() is not 0 and var tag; start = (int)input.Position)
        {
            if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited
                && type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag)) is { FieldType: FieldType.String or FieldType.Message } field)
            {
                var value = input.ReadBytes();
                output.WriteTag(tag);
                output.WriteBytes(field.FieldType == FieldType.String ? Escape(value.Span) : Repair(field.MessageType, value.ToByteArray()));
                output.Flush();
            }
            else
            {
                input.SkipLastField();
                repaired.Write(message, start, (int)input.Position - start);
            }
        }

        return ByteString.CopyFrom(repaired.ToArray());
    }

    private static ByteString Escape(ReadOnlySpan<byte> bytes) => ByteString.CopyFromUtf8(EscapedUtf8.Encoding.GetString(bytes));
}
