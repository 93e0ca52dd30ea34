using System.Reflection;
using Throttle.Core;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Throttle.Testing;

/// <summary>Runs every suite: xunit, with the time-outs of <see cref="Patience"/>, <see cref="DecisionErrors"/> and a <see cref="HangWatch"/>.</summary>
public sealed class SuiteFramework : XunitTestFramework
{
    public SuiteFramework(IMessageSink messageSink)
        : base(messageSink)
    {
        StartupHook.Initialize();
        AppContext.SetData("Throttle.Tests.MostSeries", 200);
    }

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName assembly, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(assembly, sources, diagnostics)
    {
        protected override void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions)
        {
            var errors = new DecisionErrors(executionMessageSink);
            RuleDecision.Undecided += errors.Note;
            base.RunTestCases(testCases.Select(SkipWithoutRedis), new HangWatch(errors), executionOptions);
        }

        private IXunitTestCase SkipWithoutRedis(IXunitTestCase test)
        {
            var needsRedis = test.TestMethod.TestClass.Class.ToRuntimeType().IsDefined(typeof(NeedsRedisAttribute));
            if (!needsRedis || NeedsRedisAttribute.Missing is not { } reason)
            {
                return test;
            }

            return new XunitSkippedDataRowTestCase(
                DiagnosticMessageSink, TestMethodDisplay.ClassAndMethod, TestMethodDisplayOptions.None, test.TestMethod, reason,
                test.TestMethodArguments);
        }
    }
}
