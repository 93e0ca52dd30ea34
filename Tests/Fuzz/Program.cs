using Throttle.Tests.Fuzz.Search;

return FuzzCommand.Run(args);
