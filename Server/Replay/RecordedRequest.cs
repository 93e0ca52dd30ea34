using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Text;

namespace Throttle.Server.Replay;

/// <summary>Puts a request together from the fields of a line, in the normal form that every front gives its parts.</summary>
/// <param name="form">How the application reads paths.</param>
internal sealed class RecordedRequest(RequestForm form)
{
    private readonly List<(string Name, string Value)> _items = new(10);
    private long? _at;
    private long? _roughAt;
    private long? _datedAt;
    private string? _date;
    private string? _timeOfDay;
    private string? _forwardedFor;
    private string? _decodedPath;
    private string? _pathFault;
    private bool _hasRequest;

    /// <summary>Whether the instant and the request line, or the method, have been added, so that the rest of the line may be missing.</summary>
    public bool IsTold => At is not null && _hasRequest;

    /// <summary>The instant in ticks; null when no field has told it.</summary>
    public long? At
    {
        get => _at ?? _roughAt ?? _datedAt;
        set => _at = value;
    }

    /// <summary>Why a date is no instant; null if there is no date.</summary>
    public string? DateFault => _date is null ? null : $"'{LineText.Excerpt(_date)}' is not a time; use {RecordedTime.Forms}";

    /// <summary>Adds a field. If two fields become the same attribute, the first one counts. A dash or an empty field has no value.</summary>
    /// <param name="field">What becomes of it.</param>
    /// <param name="value">What the recording has, without escapes.</param>
    /// <param name="fault">What is wrong with the value.</param>
    public bool TryAdd(LogField field, string value, [NotNullWhen(false)] out string? fault)
    {
        _hasRequest |= field.Kind is PartKind.Line or PartKind.Method;
        var isMissing = value is "-" or "" or "\"\"";
        fault = field.Kind switch
        {
            PartKind.Bytes => Add(field.Attribute, isMissing ? "0" : value),
            _ when isMissing => null,
            PartKind.RoughAt when _at is not null => null,
            PartKind.At or PartKind.RoughAt when RecordedTime.IsTimeOfDay(value) => JoinTime(_date, value),
            PartKind.Date => Add(field.Attribute, value) ?? JoinTime(value, _timeOfDay),
            PartKind.ForwardedFor => Add(field.Attribute, _forwardedFor ??= value),
            PartKind.At => SetInstant(ref _at, value),
            PartKind.RoughAt => SetInstant(ref _roughAt, value),
            PartKind.Ip => AddClient(field.Attribute, value),
            PartKind.EndPoint => AddClient(field.Attribute, WithoutPort(value)),
            PartKind.Host => Add(field.Attribute, NormalForm.HostOf(value)),
            PartKind.Method => Add(field.Attribute, NormalForm.MethodOf(value)),
            PartKind.Target => AddTarget(value),
            PartKind.DecodedPath => SetDecodedPath(value),
            PartKind.Line => AddLine(value),
            _ when field.Attribute is "status" && value.Contains('.', StringComparison.Ordinal) && WholeNumbers.TryParse(value, out var status) =>
                Add(field.Attribute, status.ToString(CultureInfo.InvariantCulture)),
            _ => Add(field.Attribute, value),
        };
        return fault is null;
    }

    /// <summary>The request, whose instant has been added.</summary>
    /// <param name="isCutOff">Whether the line ends before its format does.</param>
    public ReplayEntry ToEntry(bool isCutOff)
    {
        Add(AttributeNames.Path, _decodedPath);
        if (_forwardedFor is { } chain && NormalForm.TryEndPoint(chain[(chain.LastIndexOf(',') + 1)..].Trim(), out var nearest))
        {
            Add(AttributeNames.Ip, nearest.ToString());
        }

        var at = At ?? throw new InvalidOperationException("No field has told the instant.");
        var attributes = RequestReader.AttributesOf(_items, form.Ignored);
        return new ReplayEntry(at, ReplayOp.Acquire, new ThrottleRequest(attributes))
        {
            IsCutOff = isCutOff,
            PathFault = _pathFault,
        };
    }

    private static string? SetInstant(ref long? instant, string value)
    {
        if (instant is null && RecordedTime.TryParse(value, out var at))
        {
            instant = at;
        }

        return instant is null ? $"'{LineText.Excerpt(value)}' is not a time; use {RecordedTime.Forms}" : null;
    }

    private static string WithoutPort(string endPoint) =>
        endPoint.LastIndexOf(':') is > 0 and var colon && NormalForm.TryAddress(endPoint.AsSpan(0, colon), out _) ? endPoint[..colon] : endPoint;

    private string? JoinTime(string? date, string? timeOfDay)
    {
        (_date, _timeOfDay) = (date, timeOfDay);
        if (date is null)
        {
            return null;
        }

        _datedAt ??= date.Length > "yyyy-MM-dd".Length && RecordedTime.TryParseText(date, out var whole) ? whole : null;
        return timeOfDay is null || At is not null ? null : SetInstant(ref _datedAt, $"{date} {timeOfDay}");
    }

    private string? SetDecodedPath(string value)
    {
        _decodedPath ??= value.StartsWith('/') ? NormalForm.PathOf(new PathString(value)) : null;
        return null;
    }

    /// <summary>A server that looks names up writes a name instead of an address. A client on a Unix socket has neither.</summary>
    private string? AddClient(string attribute, string value) =>
        NormalForm.TryEndPoint(value, out var address) ? Add(attribute, address.ToString())
        : value is "@" or "unix" or "unix:" ? null
        : HostName.IsValid(value) ? Add(attribute, value)
        : $"the client is '{LineText.Excerpt(value)}', which is neither an address nor a name";

    private string? AddLine(string value)
    {
        if (!RequestLine.TrySplit(value, out var method, out var target))
        {
            return null;
        }

        Add(AttributeNames.Method, method);
        return AddTarget(target);
    }

    private string? AddTarget(string target)
    {
        if (!NormalForm.TryPath(target, form.EncodedSlash, out var path, out var fault))
        {
            _pathFault ??= $"the path is '{LineText.Excerpt(target)}', which {fault}";
            path = RequestReader.PathOf(target);
        }

        Add(AttributeNames.Path, path);
        var mark = target.IndexOf('?', StringComparison.Ordinal);
        if (mark >= 0 && mark < target.Length - 1)
        {
            Add("query", target[(mark + 1)..]);
        }

        return target.StartsWith('/') || !Uri.TryCreate(target, UriKind.Absolute, out var url)
            ? null
            : Add(AttributeNames.Host, NormalForm.HostOf(url.Authority));
    }

    private string? Add(string name, string? value)
    {
        if (value is not null && !_items.Exists(item => string.Equals(item.Name, name, StringComparison.Ordinal)))
        {
            _items.Add((name, value));
        }

        return null;
    }
}
