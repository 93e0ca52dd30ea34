using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;

namespace Throttle.Tests.AspNetCore.Requests;

public sealed class UserTests
{
    [Theory]
    [InlineData("test", ClaimTypes.NameIdentifier, "17", "17")]
    [InlineData("test", "sub", "18", "18")]
    [InlineData("test", ClaimTypes.NameIdentifier, "", "Ada")]
    [InlineData("test", ClaimTypes.Role, "admin", "Ada")]
    [InlineData(null, "sub", "18", null)]
    public void User_IsTheIdentifierBeforeTheName(string? scheme, string claim, string value, string? user)
    {
        var context = new DefaultHttpContext { User = new(new ClaimsIdentity([new(ClaimTypes.Name, "Ada"), new(claim, value)], scheme)) };

        Assert.Equal(user, RequestAttributes.Of(context, new()).Find("user"));
    }
}
