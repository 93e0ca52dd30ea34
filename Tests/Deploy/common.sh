# shellcheck shell=bash
# What the checks of ./release share: a scratch folder, loopback addresses, and processes that end with the script.
set -euo pipefail
unset "${!THROTTLE_@}" "${!OTEL_@}"
export no_proxy='*' NO_PROXY='*'

work=$(mktemp -d)
chmod 755 "$work"
# A loopback network of this run's own, so that servers can keep their usual ports.
network=127.$((RANDOM % 250 + 1)).$((RANDOM % 250))
# No check needs a container engine, so none may find the user's.
export DOCKER_HOST=unix://$work/no-engine

unprivileged=(env -i HOME=/nonexistent ${DOTNET_ROOT:+"DOTNET_ROOT=$DOTNET_ROOT"})
[ "$EUID" -ne 0 ] || unprivileged=(setpriv --reuid 65534 --regid 65534 --clear-groups --no-new-privs "${unprivileged[@]}")

finish() {
  local status=$? pid
  # The last one first, so that each process still has its store.
  for pid in $(jobs -pr | tac); do stop "$pid" 2>/dev/null || true; done
  if [ "$status" -eq 0 ]; then rm -rf "$work"; else echo "The logs are in $work." >&2; fi
}
trap finish EXIT

fail() {
  echo "Failed: $*" >&2
  exit 1
}

stop() { kill "$1" && wait "$1"; }

quietly() { "$@" >"$work/command.log" 2>&1 || fail "$*"$'\n'"$(<"$work/command.log")"; }

# expect NAME EXPECTED FOUND
expect() {
  [ "$2" = "$3" ] || fail "$1: expected '$2', found '$3'."
  echo "$1: $3"
}

# await COMMAND…: repeats a command until it succeeds, for at most three minutes.
await() {
  local end=$((SECONDS + 180))
  until "$@" >"$work/await.log" 2>&1; do
    [ "$SECONDS" -lt "$end" ] || fail "waited in vain for: $*"$'\n'"$(<"$work/await.log")"
    sleep 0.3
  done
}

ask() { curl --silent --show-error --max-time 30 "$@"; }

address() { echo "$network.$1"; }

# install_server PROGRAM: copies a build to $work/app, where a user without privileges can read it.
install_server() {
  cp -r "$(dirname "$1")" "$work/app"
  chmod -R a+rX "$work/app"
}

# writable FOLDER: creates a folder for that user.
writable() {
  mkdir -p "$1"
  [ "$EUID" -ne 0 ] || chown 65534:65534 "$1"
}

# mount_files FOLDER: writes a JSON object of names and texts as the kubelet does, by swapping the link ..data.
mount_files() {
  local files name content
  files=$(cat)
  mkdir -p "$1"
  content=$(mktemp -d "$1/..XXXXXX")
  for name in $(jq -r 'keys[]' <<<"$files"); do
    jq -j --arg name "$name" '.[$name]' <<<"$files" >"$content/$name"
    [ -L "$1/$name" ] || ln -s "..data/$name" "$1/$name"
  done
  chmod -R a+rX "$content"
  ln -s "${content##*/}" "$1/..next"
  mv -T "$1/..next" "$1/..data"
}
