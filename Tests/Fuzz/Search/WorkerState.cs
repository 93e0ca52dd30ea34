using System.IO.MemoryMappedFiles;

namespace Throttle.Tests.Fuzz.Search;

/// <summary>Keeps the current input of a worker in a file. So the input is not lost if it ends or stops the whole process.</summary>
internal sealed class WorkerState : IDisposable
{
    /// <summary>The longest input in bytes.</summary>
    public const int MaxLength = 16 * 1024;

    private const int Head = 5 * sizeof(long);

    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _view;

    /// <summary>Opens the file, or creates it.</summary>
    public WorkerState(string path)
    {
        _file = MemoryMappedFile.CreateFromFile(path, FileMode.OpenOrCreate, mapName: null, Head + MaxLength);
        _view = _file.CreateViewAccessor();
    }

    /// <summary>The number of inputs so far.</summary>
    public long Runs => _view.ReadInt64(0);

    /// <summary>The steps between branches that were taken.</summary>
    public long Edges => _view.ReadInt64(sizeof(long));

    /// <summary>The inputs that are kept because they reach something that no other does.</summary>
    public long Kept => _view.ReadInt64(2 * sizeof(long));

    /// <summary>The different faults.</summary>
    public long Faults => _view.ReadInt64(3 * sizeof(long));

    /// <summary>The present input.</summary>
    public byte[] Input
    {
        get
        {
            var input = new byte[_view.ReadInt64(4 * sizeof(long))];
            _view.ReadArray(Head, input, 0, input.Length);
            return input;
        }
    }

    /// <summary>Notes the next input before it runs.</summary>
    public void Begin(byte[] input)
    {
        _view.Write(0, Runs + 1);
        _view.Write(4 * sizeof(long), (long)input.Length);
        _view.WriteArray(Head, input, 0, input.Length);
    }

    /// <summary>Notes what was found.</summary>
    public void Report(long edges, long kept, long faults)
    {
        _view.Write(sizeof(long), edges);
        _view.Write(2 * sizeof(long), kept);
        _view.Write(3 * sizeof(long), faults);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _view.Dispose();
        _file.Dispose();
    }
}
