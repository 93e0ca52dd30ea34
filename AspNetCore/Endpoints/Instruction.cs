using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>An instruction of a method's IL.</summary>
/// <param name="Method">The method.</param>
/// <param name="Code">The operation.</param>
/// <param name="Operand">The bytes of its operand, as a signed number.</param>
/// <param name="End">The offset of the next instruction.</param>
internal readonly record struct Instruction(MethodBase Method, OpCode Code, long Operand, int End)
{
    private const byte LongCodePrefix = 0xFE;

    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes).GetFields(BindingFlags.Public | BindingFlags.Static)
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value);

    /// <summary>The field or method that the operand names; null for any other operand.</summary>
    public MemberInfo? Member
    {
        [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only MVC's types are read, and MVC cannot be trimmed.")]
        get => Code.OperandType is OperandType.InlineField or OperandType.InlineMethod
            ? Method.Module.ResolveMember((int)Operand, Method.DeclaringType?.GetGenericArguments(), null)
            : null;
    }

    /// <summary>Returns the instructions of a method that do something.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only MVC's types are read, and MVC cannot be trimmed.")]
    public static List<Instruction> AllOf(MethodBase method)
    {
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var all = new List<Instruction>();
        var offset = 0;
        while (offset < bytes.Length)
        {
            var code = Codes[bytes[offset] == LongCodePrefix ? BinaryPrimitives.ReadInt16BigEndian(bytes.AsSpan(offset)) : bytes[offset]];
            var rest = bytes.AsSpan(offset + code.Size);
            var operand = rest[..SizeOf(code.OperandType, rest)];
            offset += code.Size + operand.Length;
            all.Add(new(method, code, NumberOf(operand), offset));
        }

        return all.FindAll(one => one.Code != OpCodes.Nop);
    }

    /// <summary>Whether this is a branch that can skip a later instruction.</summary>
    public bool MaySkip(Instruction later) => Code.OperandType switch
    {
        OperandType.InlineBrTarget or OperandType.ShortInlineBrTarget => End + Operand >= later.End,
        _ => Code == OpCodes.Switch,
    };

    /// <summary>Returns false unless the instruction loads a literal or a static readonly field. A bool or an enum is a number.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only MVC's types are read, and MVC cannot be trimmed.")]
    public bool TryGetConstant(out object? value)
    {
        value = Code.Name switch
        {
            "ldstr" => Method.Module.ResolveString((int)Operand),
            "ldc.i4" or "ldc.i4.s" or "ldc.i8" => Operand,
            "ldc.r4" => BitConverter.Int32BitsToSingle((int)Operand),
            "ldc.r8" => BitConverter.Int64BitsToDouble(Operand),
            "ldsfld" when Member is FieldInfo { IsInitOnly: true } field => field.GetValue(null),
            _ when Code.Value >= OpCodes.Ldc_I4_M1.Value && Code.Value <= OpCodes.Ldc_I4_8.Value => Code.Value - OpCodes.Ldc_I4_0.Value,
            _ => null,
        };
        return value is not null || Code == OpCodes.Ldnull;
    }

    private static int SizeOf(OperandType type, ReadOnlySpan<byte> rest) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(rest)),
        _ => 4,
    };

    private static long NumberOf(ReadOnlySpan<byte> operand) => operand.Length switch
    {
        1 => unchecked((sbyte)operand[0]),
        4 => BinaryPrimitives.ReadInt32LittleEndian(operand),
        8 => BinaryPrimitives.ReadInt64LittleEndian(operand),
        _ => 0,
    };
}
