namespace Throttle.Testing;

/// <summary>PostgreSQL and PgBouncer do not run as root, so root starts them as the user nobody.</summary>
internal static class Unprivileged
{
    public static Task OwnAsync(TempFolder folder) =>
        Environment.IsPrivilegedProcess ? TestProcess.RunAsync("chown", "-R", "65534:65534", folder.Root) : Task.CompletedTask;

    public static TestProcess Start(TempFolder folder, string program, params string[] arguments) => Environment.IsPrivilegedProcess
        ? TestProcess.StartIn(folder.Root, "setpriv", ["--reuid=65534", "--regid=65534", "--clear-groups", program, .. arguments])
        : TestProcess.StartIn(folder.Root, program, arguments);
}
