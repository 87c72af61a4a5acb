#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Starts a node with the release that its directory names, and goes back if a new release does not confirm:
#
#   loader.sh DIRECTORY ARGUMENT...
#
# DIRECTORY is `releases` in the node's directory; ReleaseDirectory.java describes its files. Only the copy of the
# installed package runs, and no upgrade replaces it, so every later release must keep to these files and exit statuses.
# It changes state only by renaming one file, which needs no space and survives a loss of power.
set -u

releases=$1
shift
RHIZOME_INSTALLATION=$(cd -P "${0%/*}/.." >/dev/null && pwd -P)
export RHIZOME_INSTALLATION
unset RHIZOME_LOADER

# The exit statuses by which a node asks for another start, and says that its models do not load.
start_again=75
models_lost=76
max_starts=3
# The periods for which a release may wait for its links: a day, by default.
max_periods=288
# A node drains for 10 s, and forces its exit 5 s later.
stop_seconds=20

say() {
  echo "rhizome: $*" >&2
}

# read_record FILE: sets release, previous, seconds and probe. Fails if the file is missing or damaged.
read_record() {
  release='' previous='' seconds='' probe=''
  [ -f "$releases/$1" ] || return 1
  while IFS='=' read -r key value; do
    case $key in
      release) release=$value ;;
      previous) previous=$value ;;
      seconds) seconds=$value ;;
      probe) probe=$value ;;
    esac
  done <"$releases/$1"
  case $previous in *[!0-9a-f]*) previous= ;; esac
  case $release in '' | *[!0-9a-f]*) return 1 ;; esac
  case $seconds in '' | *[!0-9]*) return 1 ;; esac
}

# move FROM TO
move() {
  mv -f "$releases/$1" "$releases/$2" 2>/dev/null || return 1
  sync "$releases" 2>/dev/null || true
}

# is_whole RELEASE: compares its files with the digests of its signed manifest, which the node wrote beside them.
is_whole() (
  [ -n "$1" ] && cd "$releases/$1" && [ -x bin/rhizome ] && [ -s SHA256SUMS ] || exit 1
  if command -v sha256sum; then
    sha256sum -c SHA256SUMS
  elif command -v shasum; then
    shasum -a 256 -c SHA256SUMS
  fi
) >/dev/null 2>&1

# give_up CAUSE: ends the trial, unless the node has just confirmed it.
give_up() {
  move "$trial" "failed.$1" || [ -e "$releases/$trial" ] || return 1
  say "release $release failed its trial ($1); going back to the release before"
  gave_up=true
}

# Counts one more start of the release on trial, and sets trial to its file. Fails if there is none to start.
begin_trial() {
  ! $gave_up || return 1
  starts=0
  until [ -e "$releases/trial.$starts" ]; do
    starts=$((starts + 1))
    [ $starts -le $max_starts ] || return 1
  done
  trial=trial.$starts
  if ! read_record "$trial" || ! is_whole "$release"; then
    give_up damaged
    return 1
  elif [ $starts -eq $max_starts ]; then
    give_up "$cause"
    return 1
  fi
  # A start that cannot be counted could repeat for ever.
  move "$trial" "trial.$((starts + 1))" && trial=trial.$((starts + 1))
}

is_running() {
  kill -0 "$node" 2>/dev/null
}

stop_node() {
  kill -TERM "$node" 2>/dev/null
  waited=0
  while is_running && [ $waited -lt $stop_seconds ]; do
    sleep 1
    waited=$((waited + 1))
  done
  ! is_running || kill -KILL "$node"
}

# Succeeds unless the installed program, which is known to work, finds the links to the peers down.
links_are_up() {
  [ -n "$probe" ] || return 0
  set -f
  # shellcheck disable=SC2086 # The addresses are a list of words.
  "$RHIZOME_INSTALLATION/bin/rhizome" upgrade probe $probe >/dev/null 2>&1
  answer=$?
  set +f
  [ $answer -ne 3 ]
}

# Waits until the node has confirmed or ended, and stops one that does neither. It counts seconds, and reads no clock.
watch_trial() {
  elapsed=0 periods=0 strikes=0
  while [ -e "$releases/$trial" ] && is_running && ! $stopping; do
    sleep 1
    elapsed=$((elapsed + 1))
    [ $elapsed -ge "$seconds" ] || continue
    elapsed=0 periods=$((periods + 1))
    # The node makes this file anew while it serves, and lacks only its peers.
    if ! rm "$releases/serving" 2>/dev/null; then
      ! give_up hangs || stop_node
      return
    fi
    # One strike may mean that the link has only just returned.
    if links_are_up; then strikes=$((strikes + 1)); else strikes=0; fi
    if [ $strikes -ge 2 ] || [ $periods -ge $max_periods ]; then
      ! give_up no-peers || stop_node
      return
    fi
  done
}

# Runs the release on trial as a child, also after it has confirmed, and sets status to its exit status.
run_trial() {
  rm -f "$releases/serving"
  set -- "$releases/$release/bin/rhizome" "$@"
  # If this script is killed, its node must not live on unwatched.
  ! setpriv --pdeathsig KILL true 2>/dev/null || set -- setpriv --pdeathsig KILL "$@"
  RHIZOME_RELEASE=$release RHIZOME_LOADER=$$ "$@" &
  node=$!
  watch_trial
  # A signal ends `wait` early.
  while :; do
    ! $stopping || stop_node
    wait "$node"
    status=$?
    is_running || break
  done
}

stopping=false gave_up=false cause=interrupted
trap 'stopping=true' TERM INT HUP
while ! $stopping && begin_trial; do
  run_trial "$@"
  if $stopping; then
    # A stop by the owner says nothing about the release.
    move "$trial" "trial.$starts"
    exit "$status"
  elif $gave_up; then
    break
  elif [ ! -e "$releases/$trial" ]; then
    [ "$status" -eq $start_again ] || exit "$status"
    cause=interrupted
  elif [ "$status" -eq $models_lost ]; then
    give_up models
  else
    cause=exits
  fi
done

RHIZOME_RELEASE=installed home=$RHIZOME_INSTALLATION
if read_record current; then
  for candidate in "$release" "$previous"; do
    if is_whole "$candidate"; then
      RHIZOME_RELEASE=$candidate home=$releases/$candidate
      break
    fi
  done
  [ "$RHIZOME_RELEASE" = "$release" ] || say "the files in $releases/$release are damaged; starting $home"
fi
trap - TERM INT HUP
! $stopping || exit 0
export RHIZOME_RELEASE
exec "$home/bin/rhizome" "$@"
