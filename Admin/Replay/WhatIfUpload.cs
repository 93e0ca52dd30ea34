using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using Throttle.Server.Http;

namespace Throttle.Server.Replay;

/// <summary>The two files of a comparison.</summary>
/// <remarks>The framework's form reader has one bound for all files, and reads the whole body before a caller can check their sizes.</remarks>
internal sealed record WhatIfUpload(Stream Log, string LogName, string Rules)
{
    private const int BufferBytes = 1 << 16;
    private const int MaxBoundaryLength = 128;

    /// <summary>Reads the form, and stops as soon as a file is too large. The files are deleted with the end of the request.</summary>
    /// <exception cref="ApiProblemException">The body is not such a form, or is too large.</exception>
    public static async Task<WhatIfUpload> ReadAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        if (!request.HasFormContentType || HeaderUtilities.RemoveQuotes(request.GetTypedHeaders().ContentType!.Boundary) is not { Length: > 0 and <= MaxBoundaryLength } boundary)
        {
            throw new ApiProblemException(415, "not-a-form", "The body is not a form; send multipart/form-data with the files log and rules.");
        }

        try
        {
            return request.ContentLength > WhatIfEndpoint.MaxLogBytes
                ? throw TooLarge("log", WhatIfEndpoint.MaxLogBytes)
                : await ReadFilesAsync(new(boundary.Value!, request.Body, BufferBytes), request.HttpContext.Response, cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            throw new ApiProblemException(400, "not-a-form", $"The form is damaged: {e.Message}");
        }
        catch (IOException e) when (e.Source == typeof(MultipartReader).Assembly.GetName().Name)
        {
            throw new ApiProblemException(400, "not-a-form", "The form ends before its last boundary.");
        }
    }

    private static async Task<WhatIfUpload> ReadFilesAsync(MultipartReader form, HttpResponse response, CancellationToken cancellationToken)
    {
        (Stream? log, string logName, string? rules) = (null, "", null);
        while (await form.ReadNextSectionAsync(cancellationToken).ConfigureAwait(false) is { } section)
        {
            var file = section.AsFileSection();
            if (log is null && file?.Name.ToLowerInvariant() is "log")
            {
                (log, logName) = (await BufferAsync(file, WhatIfEndpoint.MaxLogBytes, response, cancellationToken).ConfigureAwait(false), file.FileName);
            }
            else if (rules is null && file?.Name.ToLowerInvariant() is "rules")
            {
                var content = await BufferAsync(file, ApiLimits.MaxRulesBodyBytes, response, cancellationToken).ConfigureAwait(false);
                var bytes = new byte[content.Length];
                await content.ReadExactlyAsync(bytes, cancellationToken).ConfigureAwait(false);
                rules = RuleBody.Decode(bytes);
            }
        }

        return new(log ?? throw Missing("log", "an access log"), logName, rules ?? throw Missing("rules", "the edited rules"));
    }

    private static async Task<Stream> BufferAsync(FileMultipartSection file, long maxBytes, HttpResponse response, CancellationToken cancellationToken)
    {
        var copy = new FileBufferingReadStream(file.Section.Body, BufferBytes);
        response.RegisterForDisposeAsync(copy);
        var piece = new byte[BufferBytes];
        while (await copy.ReadAsync(piece, cancellationToken).ConfigureAwait(false) > 0)
        {
            if (copy.Length > maxBytes)
            {
                throw TooLarge(file.Name, maxBytes);
            }
        }

        copy.Position = 0;
        return copy;
    }

    private static ApiProblemException TooLarge(string name, long maxBytes) =>
        new(new ApiProblem(413, "body-too-large", $"{name} is too large; use at most {maxBytes} bytes.") { Field = name });

    private static ApiProblemException Missing(string name, string content) =>
        new(new ApiProblem(400, "missing-field", $"{name} is missing; add a file with this name that contains {content}.") { Field = name });
}
