# shellcheck shell=bash
# Ends the script that sources this file unless the .NET 11 SDK is installed, and defines `compile`.
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

if ! dotnet --list-sdks 2>/dev/null | grep '^11\.0\.' >/dev/null; then
  echo "Throttle needs the .NET 11 SDK: install it from https://dot.net, and put 'dotnet' on the PATH." >&2
  exit 1
fi

# Some distributions ship the SDK without it.
if ! dotnet --list-runtimes | grep '^Microsoft\.AspNetCore\.App 11\.' >/dev/null; then
  echo "Your .NET 11 SDK lacks the ASP.NET Core runtime: install it too (dotnet-aspnetcore on conda-forge, aspnet-runtime on Arch)." >&2
  exit 1
fi

# compile PROJECT [OPTION...]: restores and builds, with one compiler process for all projects, which warms up only once.
# That process runs too briefly to gain from profiling itself, from optimizing a method before 0x4000 calls, or from a small heap.
compile() {
  DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=4000 DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 \
    DOTNET_GCgen0size=10000000 DOTNET_GCDynamicAdaptationMode=0 DOTNET_gcConcurrent=0 DOTNET_GCHeapCount=2 DOTNET_GCNoAffinitize=1 \
    dotnet msbuild "$@" -restore -m -p:UseSharedCompilation=true -nologo
}
