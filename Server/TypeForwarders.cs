using System.Runtime.CompilerServices;
using Throttle.Server.RuleFiles;

// Programs that were compiled against 0.1.0 look for these types in this assembly.
[assembly: TypeForwardedTo(typeof(RuleFile))]
[assembly: TypeForwardedTo(typeof(RuleFileOptions))]
[assembly: TypeForwardedTo(typeof(RuleFileReader))]
[assembly: TypeForwardedTo(typeof(RuleFileReport))]
[assembly: TypeForwardedTo(typeof(RuleFileWriter))]
[assembly: TypeForwardedTo(typeof(SampleRules))]
[assembly: TypeForwardedTo(typeof(UnixFile))]
