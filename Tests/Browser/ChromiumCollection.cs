namespace Throttle.Tests.Browser;

/// <summary>All tests use one browser, one after the other.</summary>
[CollectionDefinition(nameof(ChromiumCollection))]
public sealed class ChromiumCollection : ICollectionFixture<Chromium>;
