using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Fields;
using Throttle.Core.Text;

namespace Throttle.Server.Replay;

/// <summary>Puts a request together from the fields of a line, in the normal form that every front gives its parts.</summary>
/// <param name="form">How the application reads paths.</param>
internal sealed class RecordedRequest(RequestForm form)
{
    private readonly List<(string Name, string Value)> _items = new(10);
    private readonly RecordedClient _client = new(form.Proxies);
    private List<Doubt>? _doubts;
    private long? _at;
    private long? _roughAt;
    private long? _datedAt;
    private string? _date;
    private string? _timeOfDay;
    private string? _unsplitLine;
    private string? _decodedPath;
    private string? _pathFault;
    private string[]? _paths;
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
            PartKind.ForwardedFor => AddForwardedFor(field.Attribute, value),
            PartKind.ClientHeader => AddClientHeader(field, value),
            PartKind.At => SetInstant(ref _at, value),
            PartKind.RoughAt => SetInstant(ref _roughAt, value),
            PartKind.Ip or PartKind.EndPoint => _client.AddPeer(value, hasPort: field.Kind is PartKind.EndPoint),
            PartKind.Host => AddJudged(field.Attribute, value, NormalForm.HostOf(value)),
            PartKind.Method => AddJudged(field.Attribute, value, NormalForm.MethodOf(value)),
            PartKind.Target => AddTarget(value),
            PartKind.DecodedPath => SetDecodedPath(value),
            PartKind.Line => AddLine(value),
            _ when field.Attribute is "status" && value.Contains('.', StringComparison.Ordinal) && WholeNumbers.TryParse(value, out var status) =>
                Add(field.Attribute, status.ToString(CultureInfo.InvariantCulture)),
            _ => AddJudged(field.Attribute, value, value),
        };
        return fault is null;
    }

    /// <inheritdoc cref="RecordedClient.AddTrailing"/>
    public void AddTrailing(string first, string others) => _client.AddTrailing(first, others);

    /// <inheritdoc cref="RecordedClient.AddUnnamed"/>
    public void AddUnnamed(string fields) => _client.AddUnnamed(fields);

    /// <summary>Notes a sign that the line was misread. The first one for a field counts.</summary>
    public void AddDoubt(string? field, string detail)
    {
        _doubts ??= [];
        if (!_doubts.Exists(doubt => doubt.Field == field))
        {
            _doubts.Add(new(field, detail));
        }
    }

    /// <summary>The request, whose instant has been added.</summary>
    /// <param name="isCutOff">Whether the line ends before its format does.</param>
    public ReplayEntry ToEntry(bool isCutOff)
    {
        AddDecodedPath();
        var client = _client.Choose(out var doubt);
        AddJudged(AttributeNames.Ip, client, client);
        if (doubt is not null)
        {
            AddDoubt(null, doubt);
        }

        if (_unsplitLine is not null && Find(AttributeNames.Path) is null && FieldSense.IsNonsenseRequest(_unsplitLine, Find("status")))
        {
            AddDoubt("request", _unsplitLine);
        }

        var at = At ?? throw new InvalidOperationException("No field has told the instant.");
        var request = _paths is { Length: > 1 } ? ThrottleRequest.AllOf([.. _paths.Select(WithPath)]) : RequestOf(_items);
        return new ReplayEntry(at, ReplayOp.Acquire, request)
        {
            IsCutOff = isCutOff,
            PathFault = _pathFault,
            Doubts = _doubts,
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

    private ThrottleRequest RequestOf(List<(string Name, string Value)> items) =>
        new(RequestReader.ForAnyBackend(RequestReader.AttributesOf(items, form.Ignored), form.Spellings));

    private ThrottleRequest WithPath(string path) =>
        RequestOf(_items.ConvertAll(item => item.Name == AttributeNames.Path ? (item.Name, path) : item));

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
        _decodedPath ??= value.StartsWith('/') || PathText.IsUrl(value) ? value : null;
        return null;
    }

    /// <summary>nginx's <c>uri</c> is decoded and has no query, but many other logs give that name to the whole target.</summary>
    private void AddDecodedPath()
    {
        if (_decodedPath is not { } path || Find(AttributeNames.Path) is not null)
        {
            return;
        }

        if (PathText.IsUrl(path) || path.Contains('?', StringComparison.Ordinal) || PathText.Decode(path) != path)
        {
            AddTarget(path);
        }
        else
        {
            Add(AttributeNames.Path, NormalForm.PathOf(new PathString(path)));
        }
    }

    private string? AddForwardedFor(string attribute, string value)
    {
        _client.AddForwardedFor(value);
        return Add(attribute, value);
    }

    private string? AddClientHeader(LogField field, string value)
    {
        _client.AddOtherHeader(field, value);
        return Add(field.Attribute, value);
    }

    private string? AddLine(string value)
    {
        if (!RequestLine.TrySplit(value, out var method, out var target))
        {
            _unsplitLine = value;
            return null;
        }

        Add(AttributeNames.Method, method);
        return AddTarget(target);
    }

    private string? AddTarget(string target)
    {
        var readings = new PathReadings(target, form.EncodedSlash);
        if (readings.Fault is { } fault)
        {
            _pathFault ??= $"the path is '{LineText.Excerpt(target)}', which {fault}";
        }

        if (Find(AttributeNames.Path) is null)
        {
            _paths = readings.ReadAll(form.Spellings);
            Add(AttributeNames.Path, _paths[0]);
        }

        var mark = target.IndexOf('?', StringComparison.Ordinal);
        if (mark >= 0 && mark < target.Length - 1)
        {
            Add("query", target[(mark + 1)..]);
        }

        return target.StartsWith('/') || !Uri.TryCreate(target, UriKind.Absolute, out var url)
            ? null
            : Add(AttributeNames.Host, NormalForm.HostOf(url.Authority));
    }

    private string? AddJudged(string name, string? written, string? value)
    {
        if (written is not null && FieldSense.IsNonsense(name, written) && Find(name) is null)
        {
            AddDoubt(name, written);
        }

        return Add(name, value);
    }

    private string? Find(string name)
    {
        foreach (var item in _items)
        {
            if (string.Equals(item.Name, name, StringComparison.Ordinal))
            {
                return item.Value;
            }
        }

        return null;
    }

    private string? Add(string name, string? value)
    {
        if (value is not null && Find(name) is null)
        {
            _items.Add((name, value));
        }

        return null;
    }
}
