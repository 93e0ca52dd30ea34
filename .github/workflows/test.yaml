name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # .ci/run installs Debian's packages, as root.
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    # These jobs have never run, so they do not block a release. Remove this line when they pass.
    continue-on-error: true
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet build Throttle.Orleans.sln -c Checked
      - name: Test the algorithms, the in-process engine and TLS
        run: dotnet test Tests/Core -c Checked --no-build --filter "Category!=Exhaustive"
      - name: Test the middleware
        if: ${{ !cancelled() }}
        run: dotnet test Tests/AspNetCore -c Checked --no-build --filter "Category!=Exhaustive"
      - name: Test the server and the console
        if: ${{ !cancelled() }}
        run: dotnet test Tests/Server -c Checked --no-build --filter "FullyQualifiedName~Server.Applications"
      - name: Test the three grains
        if: ${{ !cancelled() }}
        run: dotnet test Tests/Cluster -c Checked --no-build --filter "FullyQualifiedName~ThreeGrainsTests"
