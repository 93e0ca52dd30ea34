using System.Globalization;
using System.Text.Json;
using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.Server.Http;

/// <summary>
/// Reads the body of <c>POST /v1/acquire</c>. The code is handwritten, because most requests are of this kind and the serializer takes
/// longer (decision 50). Every error names the field, the value and the allowed values.
/// </summary>
internal static partial class AcquireJson
{
    private const string AllowedWait = "a duration such as '2s', or seconds, 0 to 3600 (1 hour)";

    // Few requests are shorter, so the list for a batch seldom has to grow.
    private const int ShortItemBytes = 32;

    private static readonly string AllowedCost =
        string.Create(CultureInfo.InvariantCulture, $"a whole number, 0 to {Limits.MaxPermits}");

    private static readonly string[] AcquireFields = ["attributes", "cost", "wait", "rule", "key", "peek", "id"];

    /// <summary>Reads one request as an object, or up to 1,000 as an array. A faulty request in an array does not affect the others.</summary>
    public static (BatchItem Single, List<BatchItem>? Batch) Read(ReadOnlySpan<byte> utf8)
    {
        var reader = new Utf8JsonReader(utf8);
        reader.Read();
        if (reader.TokenType == JsonTokenType.StartArray)
        {
            var batch = ReadBatch(ref reader, Math.Min(ApiLimits.MaxBatch, utf8.Length / ShortItemBytes));
            ReadToEnd(ref reader);
            return (default, batch);
        }

        var single = ReadAcquire(ref reader, "");
        ReadToEnd(ref reader);
        return (single, null);
    }

    private static List<BatchItem> ReadBatch(ref Utf8JsonReader reader, int capacity)
    {
        var batch = new List<BatchItem>(capacity);
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (batch.Count == ApiLimits.MaxBatch)
            {
                throw new ApiProblemException(new ApiProblem(
                    413, "batch-too-large", $"The batch has more than {ApiLimits.MaxBatch} requests; use 0 to {ApiLimits.MaxBatch}.")
                {
                    Allowed = $"0 to {ApiLimits.MaxBatch}",
                });
            }

            var start = reader;
            try
            {
                batch.Add(ReadAcquire(ref reader, $"[{batch.Count}]."));
            }
            catch (ApiProblemException e)
            {
                reader = start;
                reader.Skip();
                batch.Add(new BatchItem(default, false, e.Problem));
            }
        }

        return batch;
    }

    private static BatchItem ReadAcquire(ref Utf8JsonReader reader, string path)
    {
        FieldReader.RequireObject(ref reader, path.Length == 0 ? "body" : path[..^1]);
        uint seen = 0;
        var cost = 1L;
        var wait = TimeSpan.Zero;
        var isPeek = false;
        string? rule = null;
        string? key = null;
        string? id = null;
        Attributes attributes = default;
        while (FieldReader.Next(ref reader, AcquireFields, path, ref seen) is >= 0 and var field)
        {
            switch (field)
            {
                case 0: attributes = ReadAttributes(ref reader, path); break;
                case 1: cost = ReadCost(ref reader, path); break;
                case 2: wait = ReadWait(ref reader, path + "wait"); break;
                case 3: rule = FieldReader.GetText(ref reader, path + "rule", "a rule's id"); break;
                case 4: key = FieldReader.GetText(ref reader, path + "key", "a bucket's key as a string"); break;
                case 5: isPeek = FieldReader.GetFlag(ref reader, path + "peek"); break;
                default: id = FieldReader.GetText(ref reader, path + "id", "a string that is different for each request"); break;
            }
        }

        CheckNamed(path, rule, key, hasAttributes: (seen & 1) != 0);
        return new(new ThrottleRequest(attributes, cost, wait) { Rule = rule, Key = key, Id = id is null ? null : new(id) }, isPeek, null);
    }

    /// <summary>Checks that a request has attributes, or a rule and its key, or a rule and the attributes that form the key.</summary>
    private static void CheckNamed(string path, string? rule, string? key, bool hasAttributes)
    {
        if (key is not null && rule is null)
        {
            throw Missing(path + "rule", $"{path}key needs {path}rule; add the rule that has this bucket.");
        }

        if (key is not null)
        {
            KeyLength.Check(key, $"{path}key");
        }
        else if (!hasAttributes)
        {
            throw Missing(path + "attributes", $$"""{{path}}attributes is missing; use an object such as {"user":"42"}, or a rule and a key.""");
        }
    }

    private static long ReadCost(ref Utf8JsonReader reader, string path) =>
        WholeNumberConverter.TryReadNumber(ref reader, out var cost) && cost is >= 0 and <= Limits.MaxPermits
            ? cost
            : throw FieldReader.Invalid(ref reader, path + "cost", AllowedCost);

    private static TimeSpan ReadWait(ref Utf8JsonReader reader, string field)
    {
        if (DurationConverter.ReadTicks(ref reader) is not { } ticks)
        {
            throw FieldReader.Invalid(ref reader, field, AllowedWait);
        }

        return ticks <= ApiLimits.MaxWait.Ticks ? TimeSpan.FromTicks(ticks) : throw FieldReader.Invalid(ref reader, field, AllowedWait, "wait-too-long");
    }

    private static void ReadToEnd(ref Utf8JsonReader reader)
    {
        // The reader throws unless only white space is left.
        reader.Read();
    }

    private static ApiProblemException Missing(string field, string detail) =>
        new(new ApiProblem(400, "missing-field", detail) { Field = field });
}
