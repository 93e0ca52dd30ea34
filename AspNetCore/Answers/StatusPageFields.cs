using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Options;

namespace Throttle.AspNetCore.Answers;

/// <summary>A plain <c>UseStatusCodePages</c> writes a problem with only its status. This gives it the fields of our refusal.</summary>
internal sealed class StatusPageFields : IPostConfigureOptions<ProblemDetailsOptions>
{
    public void PostConfigure(string? name, ProblemDetailsOptions options) =>
        options.CustomizeProblemDetails = Fill + options.CustomizeProblemDetails;

    private static void Fill(ProblemDetailsContext context)
    {
        var details = context.ProblemDetails;
        var problem = context.HttpContext.Features.Get<ApiProblem>();
        if (problem is null || details.Status != problem.Status || details.Detail is not null)
        {
            return;
        }

        var ours = ApplicationProblems.DetailsOf(problem);
        details.Type = ours.Type;
        details.Title = ours.Title;
        details.Detail = ours.Detail;
        foreach (var (field, value) in ours.Extensions)
        {
            details.Extensions.TryAdd(field, value);
        }
    }
}
