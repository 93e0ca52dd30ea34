// snippet: hub class
using Microsoft.AspNetCore.SignalR;
using Throttle.AspNetCore.Requests;
// end snippet

namespace Throttle.Samples.Portal;

// snippet: hub class
internal sealed class ChatHub : Hub
{
    [Throttle("messages")]
    public Task SendAsync(string text) => Clients.All.SendAsync("Received", text, Context.ConnectionAborted);
}
// end snippet
