# What ./run and ./throttle share; it is sourced by them.
source "$(dirname "${BASH_SOURCE[0]}")/sdk.sh"

# Whether only help or the version is asked for.
is_help() { [ $# -eq 1 ] && case $1 in --help | -h | -\? | --version) true ;; *) false ;; esac; }

# is_built FOLDER PROGRAM: whether the program is there and newer than every source.
is_built() {
  [ -f "$2" ] && [ -z "$(find "$1" \( -name bin -o -name obj -o -name .git -o -name Tests -o -name Benchmarks \) -prune -o \
    \( -name '*.cs' -o -name '*.csproj' -o -name '*.props' -o -name '*.targets' -o -path '*/samples/rules.yaml' \) -newer "$2" -print -quit)" ]
}

# build PROJECT: builds it in Release, and says on standard error how far it is.
build() {
  local log started=$SECONDS
  log=$(mktemp)
  echo "Building $1; the first time takes about half a minute." >&2
  # Each project that is done is a line of its own.
  # The compiler runs too briefly to gain from profiling itself, and one compiler process for all projects warms up only once.
  if ! DOTNET_TieredPGO=0 dotnet msbuild "$1" -restore -m -p:Configuration=Release -p:UseSharedCompilation=true -v:minimal -nologo 2>&1 | tee "$log" >&2; then
    # The last line is the first error. There is none when the SDK itself refuses, and says why above.
    local first
    first=$(grep -m 1 -E '(error [A-Z]+[0-9]+:|: error )' "$log" || true)
    rm -f "$log"
    echo "Not started: the build failed${first:+: $first}" >&2
    exit 1
  fi

  rm -f "$log"
  [ $((SECONDS - started)) -lt 5 ] || echo "Built in $((SECONDS - started)) s." >&2
}
