namespace Throttle.Server.Http;

/// <summary>Describes a header of the answers with certain statuses.</summary>
internal sealed record AnswerHeader(string Name, string Description, int[] Statuses);
