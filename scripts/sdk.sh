# shellcheck shell=bash
# Ends the script that sources this file unless the .NET 10 SDK is installed.
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

if ! dotnet --list-sdks 2>/dev/null | grep '^10\.0\.' >/dev/null; then
  echo "Throttle needs the .NET 10 SDK: install it from https://dot.net, and put 'dotnet' on the PATH." >&2
  exit 1
fi

# Some distributions ship the SDK without it.
if ! dotnet --list-runtimes | grep '^Microsoft\.AspNetCore\.App 10\.' >/dev/null; then
  echo "Your .NET 10 SDK lacks the ASP.NET Core runtime: install it too (dotnet-aspnetcore on conda-forge, aspnet-runtime on Arch)." >&2
  exit 1
fi
