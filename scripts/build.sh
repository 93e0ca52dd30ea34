# What ./run and ./throttle share; it is sourced by them.
source "$(dirname "${BASH_SOURCE[0]}")/sdk.sh"

# Whether only help or the version is asked for.
is_help() { [ $# -eq 1 ] && case $1 in --help | -h | -\? | --version) true ;; *) false ;; esac; }

# This file has the time at which the last successful build began, and a checksum of the names of its sources.
stamp=Cli/bin/Release/built

# is_built PROGRAM: whether the program is there, and no source was added, changed or removed since. Call it in the root.
is_built() {
  [ -f "$1" ] && [ -f "$stamp" ] && [ "$(sources | cksum)" = "$(cat "$stamp")" ] && [ -z "$(sources -newer "$stamp")" ]
}

# sources [TEST...]: lists the files from which the command and the server are built.
sources() {
  find Admin AspNetCore Cli Client Core Grains Grains.Interfaces Hosting Persistence.Redis Remote RuleFiles Server Shared Silo \
    Directory.* global.json samples/rules.yaml \
    \( -name bin -o -name obj -o -path Silo/data \) -prune -o -type f "$@" -print 2>/dev/null || true
}

# Builds the command and the server in Release, and says on standard error how far it is.
build() {
  local log started=$SECONDS
  log=$(mktemp)
  echo "Building Throttle; the first time takes about a minute on two cores." >&2
  mkdir -p "$(dirname "$stamp")"
  sources | cksum >"$stamp.$$"
  # Each project that is done is a line of its own.
  if ! compile Cli -graph -p:Configuration=Release -p:QuickBuild=true -v:minimal 2>&1 | tee "$log" >&2; then
    # The last line is the first error. There is none when the SDK itself refuses, and says why above.
    local first
    first=$(grep -m 1 -E '(error [A-Z]+[0-9]+:|: error )' "$log" || true)
    rm -f "$log" "$stamp.$$"
    echo "Not started: the build failed${first:+: $first}" >&2
    exit 1
  fi

  rm -f "$log"
  mv "$stamp.$$" "$stamp"
  [ $((SECONDS - started)) -lt 5 ] || echo "Built in $((SECONDS - started)) s." >&2
}
