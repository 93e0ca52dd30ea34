using System.Globalization;
using System.Runtime.InteropServices;
using Throttle.Tests.Upgrade.Fixtures;
using Throttle.Tests.Upgrade.Rolling;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;

// Only an orderly exit ends the servers that this program has started.
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => Environment.Exit(130));
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Environment.Exit(143));
try
{
    switch (args)
    {
        case ["fixtures", var program, var folder]:
            await new FixtureWriter(program, Path.GetFullPath(folder)).WriteAsync();
            return 0;
        case ["upgrade", var oldProgram, var newProgram, var logs]:
            return await new UpgradeTest(oldProgram, newProgram, logs).RunAsync() ? 0 : 1;
        default:
            Console.Error.WriteLine("Start this program with scripts/upgrade-test.");
            return 2;
    }
}
catch (Exception e)
{
    Console.Error.WriteLine($"Failed: {(e is InvalidOperationException or TimeoutException ? e.Message : e)}");
    return 1;
}
