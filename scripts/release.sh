# shellcheck shell=bash
# The versions, and builds of releases. ./pack, ./release and scripts/upgrade-test source this file.
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
release_checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# release_property NAME [CHECKOUT]: prints a property of Directory.Build.props, such as Version or LastReleaseCommit.
release_property() {
  sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p" "${2:-$release_checkout}/Directory.Build.props"
}

# is_release_build FOLDER VERSION: whether the folder holds the sources of that version, with the product built in Release.
is_release_build() {
  [ -f "$1/Cli/bin/Release/net11.0/throttle.dll" ] && [ -f "$1/Remote/bin/Release/net11.0/Throttle.Remote.dll" ] &&
    [ "$(release_property Version "$1")" = "$2" ]
}

# Prints the folder of the last release. THROTTLE_LAST_RELEASE names a folder to use instead of a new build.
build_last_release() {
  local version
  version=$(release_property LastReleaseVersion)

  if [ -z "${THROTTLE_LAST_RELEASE:-}" ]; then
    build_release "$version" "$(release_property LastReleaseCommit)"
  elif is_release_build "$THROTTLE_LAST_RELEASE" "$version"; then
    (cd "$THROTTLE_LAST_RELEASE" && pwd)
  else
    echo "THROTTLE_LAST_RELEASE is '$THROTTLE_LAST_RELEASE'; use a checkout of $version in which Cli and Remote are built for net11.0 with '-c Release'." >&2
    return 1
  fi
}

# build_earlier_release VERSION: prints the folder of a release that EarlierReleases lists.
build_earlier_release() {
  local entry
  for entry in $(release_property EarlierReleases); do
    if [ "${entry%=*}" = "$1" ]; then
      build_release "$1" "${entry#*=}"
      return
    fi
  done
  echo "'$1' is no earlier release; use one of: $(release_property EarlierReleases | sed 's/=[0-9a-f]*//g')." >&2
  return 1
}

# build_release VERSION COMMIT: prints a folder with its sources, and Cli, Remote and their dependencies built into PROJECT/bin/Release/net11.0.
# Progress and errors go to standard error.
build_release() {
  local version=$1 commit=$2 folder project

  # Outside the checkout, so that the formatter and the tests do not find a second copy of every file.
  folder=${XDG_CACHE_HOME:-$HOME/.cache}/throttle/$commit
  if [ ! -f "$folder/.built" ] || ! is_release_build "$folder" "$version"; then
    if ! git -C "$release_checkout" cat-file -e "$commit^{commit}" 2>/dev/null; then
      echo "Release $version (commit ${commit:0:7}) is not in the git history of this checkout." \
        "In a shallow clone, run 'git fetch --unshallow'. For the last release, THROTTLE_LAST_RELEASE may name a built checkout instead." >&2
      return 1
    fi

    echo "Building release $version in $folder; later runs reuse it." >&2
    mkdir -p "$folder" || return 1
    git -C "$release_checkout" archive "$commit" | tar -x -C "$folder" || return 1

    # A release may name an older .NET, which need not be installed. Package validation also compares only builds for the same one.
    cp "$release_checkout/global.json" "$folder" || return 1
    git -C "$release_checkout" show "$commit:Directory.Build.props" |
      sed "s|<TargetFramework>.*<|<TargetFramework>$(release_property TargetFramework)<|" >"$folder/Directory.Build.props" || return 1

    for project in Cli Remote; do
      (cd "$folder" && dotnet build "$project" -c Release -p:RunAnalyzers=false -v:quiet) >&2 || return 1
    done
    touch "$folder/.built"
  fi
  echo "$folder"
}
