namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>A site's own settings for each proxy. They are added to the sample, or to a configuration without Throttle.</summary>
internal static class SiteConfiguration
{
    /// <summary>Returns a configuration that only passes requests to the application.</summary>
    public static string Plain(string program, int application) => program switch
    {
        "nginx" => $"server {{ listen 80; location / {{ proxy_pass http://127.0.0.1:{application}; }} }}",
        "caddy" => $"\n:80 {{\nroute {{\n  reverse_proxy 127.0.0.1:{application}\n}}\n}}",
        _ => $$"""
            http:
              middlewares:
              routers:
                app: { rule: PathPrefix(`/`), service: app }
              services:
                app: { loadBalancer: { servers: [{ url: "http://127.0.0.1:{{application}}" }] } }
            """,
    };

    public static void WriteFiles(TempFolder files)
    {
        Directory.CreateDirectory(files.PathOf("files/empty"));
        files.Write("files/index.html", "The start page.");
        files.Write("files/error.html", "The site's error page.");
        files.Write("users", "");
    }

    /// <summary>Adds the site, and further lines for its server block.</summary>
    public static string AddSite(string program, string configuration, string root, string lines) => program switch
    {
        "nginx" => AddToNginx(configuration, root, lines),
        "caddy" => AddToCaddy(configuration, root, lines),
        _ => AddToTraefik(configuration),
    };

    private static string AddToNginx(string configuration, string root, string lines)
    {
        var isLimited = configuration.Contains("auth_request", StringComparison.Ordinal);
        var ask = isLimited ? "auth_request /_throttle_auth;" : "";
        var repeated = isLimited ? "error_page 401 = @throttled;" : "";
        var server = InsertAfter(configuration, "listen 80;", $$"""
            root {{root}};
            absolute_redirect off;
            add_header X-Frame-Options DENY always;
            proxy_http_version 1.1;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection $http_connection;
            {{lines}}
            location /files/ { {{ask}} }
            location = /files/error.html { internal; }
            location /spa/ { {{ask}} try_files $uri /files/; }
            location /named/ { {{ask}} try_files $uri @named; }
            location @named { {{ask}} rewrite ^ /rewritten last; }
            location /fallback/ { {{ask}} error_page 404 = /files/; {{repeated}} }
            location /password { {{ask}} auth_basic site; auth_basic_user_file {{root}}/users; }
            location /denied { {{ask}} deny all; }
            """);
        return InsertAfter(server, "location / {", "client_max_body_size 20m;");
    }

    private static string AddToCaddy(string configuration, string root, string lines)
    {
        var site = InsertAfter(configuration, "\n:80 {", $$"""
            root * {{root}}
            header X-Frame-Options DENY
            {{lines}}
            basicauth /password {
            }
            handle /denied {
                error 403
            }
            """);
        const string Files = "route /spa/* {\ntry_files {path} /files/index.html\n}\nfile_server /files/*\n";
        return site.Insert(site.IndexOf("reverse_proxy", StringComparison.Ordinal), Files);
    }

    private static string AddToTraefik(string configuration)
    {
        var routers = InsertAfter(configuration, "\n  routers:", """
                password: { rule: Path(`/password`), middlewares: [password], service: app, priority: 100 }
                denied: { rule: Path(`/denied`), middlewares: [denied], service: app, priority: 100 }
            """);
        return InsertAfter(routers, "\n  middlewares:", """
                password: { basicAuth: { users: ["nobody:x"] } }
                denied: { ipAllowList: { sourceRange: [192.0.2.1] } }
            """);
    }

    private static string InsertAfter(string text, string mark, string lines)
    {
        Assert.Contains(mark, text, StringComparison.Ordinal);
        return text.Replace(mark, $"{mark}\n{lines}", StringComparison.Ordinal);
    }
}
