using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Throttle.Tests;

/// <summary>
/// Makes a failed assertion end the suite, with its message and its stack. The test host would throw an exception instead, which the product may
/// catch and turn into an <c>on-error</c> answer. Every suite compiles this file.
/// </summary>
internal static class FatalAssertions
{
    [ModuleInitializer]
    internal static void Install()
    {
        Trace.Listeners.Clear();
        Trace.Listeners.Add(new DefaultTraceListener());
    }
}
