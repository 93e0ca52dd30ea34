# shellcheck shell=bash
# What ./test and ./check share: the build, the run of a suite, and the summary. Source it in the root, after setting `results`.
source ./scripts/sdk.sh
rm -rf "${results:?}"
mkdir -p "$results"

# Programs that run for seconds do not gain from measuring their own code.
export DOTNET_TieredPGO=0

# An idle thread that spins takes the processor from the other suites.
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

# The progress is read from the English output.
export DOTNET_CLI_UI_LANGUAGE=en

# say TEXT: prints a line with the time since the start.
say() { printf '[%2d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1"; }

# build [OPTION...]: builds everything with assertions, or ends the script.
build() {
  local first
  say "Building."
  if ! compile Throttle.Orleans.sln -p:Configuration=Checked -v:quiet "$@" 2>&1 | tee "$results/build"; then
    first=$(grep -m 1 -E '(error [A-Z]+[0-9]+:|: error )' "$results/build")
    echo "Not tested: the build failed${first:+: $first}" >&2
    exit 1
  fi
}

# run SUITE FILTER [OPTION...]: runs the matching tests.
run() {
  local suite=$1 filter=$2
  shift 2

  # The tests start hundreds of short processes, which spend most of their time in the JIT compiler. So a method is optimized only after
  # 0x400 calls, and compiled code is not mapped a second time. Calls are counted at once: .NET would wait until no new method
  # is being compiled, which hardly ever happens in a suite.
  if ! DOTNET_TC_CallCountThreshold=400 DOTNET_TC_CallCountingDelayMs=0 DOTNET_EnableWriteXorExecute=0 \
    dotnet test "Tests/$suite/bin/Checked/net11.0/Throttle.Tests.$suite.dll" --filter "$filter" --results-directory "$results" \
    --logger "trx;LogFileName=$suite.trx" --logger 'console;verbosity=normal' "$@" >"$results/$suite.log" 2>&1; then
    touch "$results/failed"
    say "$suite has failed; see $results/$suite.log."
    awk '/^  Failed |[Aa]borted|^[Ee]rror|^Incorrect/ { shown = 1 } /^  (Passed|Skipped) |^\[xUnit/ { shown = 0 } shown' "$results/$suite.log"
  fi
  say "$suite is done: $(count Passed "$suite") tests passed."
}

# run_all FILTER [OPTION...]: runs the matching tests of every suite in the background.
run_all() {
  local suite

  # Two lanes: one computes while the other waits. Each takes the next suite, and those that never wait come last.
  for _ in 1 2; do
    for suite in Cluster Browser Cli Server AspNetCore Simulation Fuzz Core; do
      if mkdir "$results/$suite.taken" 2>/dev/null; then run "$suite" "$@"; fi
    done &
  done
}

# count OUTCOME [SUITE]: prints the number of finished results with this outcome.
count() { cat "$results/${2:-}"*.trx 2>/dev/null | grep -c "<UnitTestResult .* outcome=\"$1\""; }

# Ends the processes whose ids it reads, and all that they have started.
stop() {
  local process children
  while read -r process && [ -n "$process" ]; do
    children=$(pgrep -P "$process")
    kill "$process" 2>/dev/null
    stop <<<"$children"
  done
}

# Waits for the suites in the background, and prints their progress twice a minute.
show_progress() {
  local next=$((SECONDS + 30))

  # Ctrl+C does not reach the background jobs of a script.
  trap 'jobs -pr | stop; say "Interrupted."; exit 130' INT TERM
  say "Running the tests."
  while [ -n "$(jobs -pr)" ]; do
    sleep 1
    if [ "$SECONDS" -ge "$next" ]; then
      next=$((SECONDS + 30))
      say "So far, $(cat "$results"/*.log | grep -c '^  Passed ') tests have passed, and $(cat "$results"/*.log | grep -c '^  Failed ') have failed."
    fi
  done
}

# Writes the seconds and the number of tests of each class to timings.tsv, and prints the slowest.
show_timings() {
  awk '
    /<UnitTestResult / && match($0, /duration="[^"]*"/) {
      split(substr($0, RSTART + 10, RLENGTH - 11), time, ":")
      match($0, /testName="[^"(]*/)
      class = substr($0, RSTART + 10, RLENGTH - 10)
      sub(/\.[^.]*$/, "", class)
      seconds[class] += 3600 * time[1] + 60 * time[2] + time[3]
      tests[class]++
    }
    END { for (class in tests) printf "%.1f\t%d\t%s\n", seconds[class], tests[class], class }
  ' "$results"/*.trx | sort -rn >"$results/timings.tsv"
  echo "The slowest classes; $results/timings.tsv has all:"
  awk 'NR <= 5 { printf "  %4.0f s  %s\n", $1, $3 }' "$results/timings.tsv"
}

show_skipped() {
  echo "Skipped, each with its reason:"
  awk '
    /<UnitTestResult / { skipped = /outcome="NotExecuted"/; match($0, /testName="[^"]*"/); name = substr($0, RSTART + 10, RLENGTH - 11) }
    skipped && /<Message>/ { gsub(/^ *<Message>|<\/Message>.*$/, ""); print "  " name ": " $0 }
  ' "$results"/*.trx
}

# Prints the summary, and fails if anything has.
summarize() {
  if [ "$(count '[A-Za-z]*')" -eq 0 ]; then
    echo "No test ran." >&2
    touch "$results/failed"
  else
    LC_ALL=C show_timings
  fi
  [ "$(count NotExecuted)" -eq 0 ] || show_skipped
  echo "$(count Passed) passed, $(count Failed) failed, $(count NotExecuted) skipped"
  [ ! -e "$results/failed" ]
}
