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
# The end of the output that is kept of each start on trial.
kept_bytes=4096

say() {
  echo "rhizome: $*" >&2
}

# Whoever may write the directory chooses the program, which must not run with the rights of another user.
# shellcheck disable=SC3067 # dash, BusyBox and the shells of macOS have -O.
if [ ! -O "$releases" ]; then
  say "$releases belongs to another user; start the node as that user, without sudo"
  exit 1
fi

# read_record FILE: sets release, version, previous, seconds and probe. Fails if the file is missing or damaged.
read_record() {
  release='' version='' previous='' seconds='' probe=''
  [ -f "$releases/$1" ] || return 1
  while IFS='=' read -r key value; do
    case $key in
      release) release=$value ;;
      version) version=$value ;;
      previous) previous=$value ;;
      seconds) seconds=$value ;;
      probe) probe=$value ;;
    esac
  done <"$releases/$1"
  case $version in *[!0-9A-Za-z.+-]*) version= ;; esac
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
  say "release ${version:-$release} failed its trial ($1); going back to the release before"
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

# Sets links to up, down or unknown. It asks the installed program, which is known to work.
probe_links() {
  links=unknown
  [ -n "$probe" ] || return 0
  set -f
  # shellcheck disable=SC2086 # The addresses are a list of words.
  "$RHIZOME_INSTALLATION/bin/rhizome" upgrade probe $probe >/dev/null 2>&1
  case $? in
    0) links=up ;;
    3) links=down ;;
  esac
  set +f
}

# Waits until the node has confirmed or ended, and stops one that does neither. It counts seconds, and reads no clock.
watch_trial() {
  elapsed=0 periods=0 strikes=0 links=unknown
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
    links_before=$links
    probe_links
    if [ $links = down ]; then strikes=0; else strikes=$((strikes + 1)); fi
    if [ $links = up ] && [ $links_before = up ]; then
      ! give_up no-peers || stop_node
      return
    elif { [ $links = unknown ] && [ $strikes -ge 2 ]; } || [ $periods -ge $max_periods ]; then
      ! give_up isolated || stop_node
      return
    fi
  done
}

# Opens the descriptors 4 and 5, which lead to standard output and standard error. When both are closed, the end of what
# passed them is written to the file that output names. Fails if the disk has no room even for empty files.
# shellcheck disable=SC2094 # Both ends of each pipe are opened on purpose.
start_copier() {
  rm -f "$releases/$output" "$releases/$output".* "$releases"/pipe.*
  { command -v tee && command -v tail && mkfifo -m 600 "$releases/pipe.1" "$releases/pipe.2"; } >/dev/null 2>&1 &&
    (umask 077 && true >"$releases/$output") 2>/dev/null &&
    # While 8 and 9 are open, opening one end of a pipe does not wait for the other.
    command exec 8<>"$releases/pipe.1" 4>"$releases/pipe.1" 6<"$releases/pipe.1" \
      9<>"$releases/pipe.2" 5>"$releases/pipe.2" 7<"$releases/pipe.2" 3>>"$releases/$output"
  opened=$?
  rm -f "$releases"/pipe.*
  [ $opened -eq 0 ] || return 1
  (
    # A signal to the whole group must leave the node its output while it drains.
    trap '' HUP INT TERM PIPE
    exec 4>&- 5>&- 8>&1 9>&2 2>/dev/null
    {
      tee /dev/fd/4 <&6 4>&1 >&8 &
      tee /dev/fd/4 <&7 4>&1 >&9
      wait
    } | tail -c $kept_bytes >&3
  ) &
  copier=$!
  exec 3>&- 6<&- 7<&- 8>&- 9>&-
}

# Gives the copier two seconds to finish. It lives on if a process that the node has started still has the output.
await_copier() {
  waited=0
  while [ -n "$copier" ] && kill -0 "$copier" 2>/dev/null && [ $waited -lt 20 ]; do
    sleep 0.1 2>/dev/null
    waited=$((waited + 1))
  done
}

# Runs the release on trial as a child, also after it has confirmed, and sets status to its exit status.
run_trial() {
  rm -f "$releases/serving"
  set -- "$releases/$release/bin/rhizome" "$@"
  # If this script is killed, its node must not live on unwatched.
  ! setpriv --pdeathsig KILL true 2>/dev/null || set -- setpriv --pdeathsig KILL "$@"
  output=output.${trial#trial.} copier=
  start_copier || exec 4>&1 5>&2
  RHIZOME_RELEASE=$release RHIZOME_LOADER=$$ "$@" >&4 2>&5 4>&- 5>&- &
  node=$!
  exec 4>&- 5>&-
  watch_trial
  # A release that has confirmed leaves no output on the disk.
  $gave_up || [ -e "$releases/$trial" ] || rm -f "$releases"/output.*
  # A signal ends `wait` early.
  while :; do
    ! $stopping || stop_node
    wait "$node"
    status=$?
    is_running || break
  done
  await_copier
  move "$output" "$output.$status"
}

# Counts a start of the current release, and fails if the one before must run instead. A node that serves resets the
# count. A bad setting, a full disk or a loss of power stops any release, so the current one fails only if the one
# before serves between two series of its starts. A start that cannot be counted is that of the current release.
count_start() {
  for counter in "$releases"/starts.*; do
    counter=${counter##*/}
    case ${counter#starts.} in
      [012456]) move "$counter" "starts.$((${counter#starts.} + 1))" ;;
      3) ! move "$counter" starts.check || return 1 ;;
      check) move "$counter" starts.1 ;;
      7) ! move "$counter" starts.failed || return 1 ;;
      failed) return 1 ;;
    esac
    break
  done
  return 0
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

! $stopping || exit 0
RHIZOME_RELEASE=installed
if read_record current; then
  if ! is_whole "$release"; then
    ! is_whole "$previous" || RHIZOME_RELEASE=$previous
    say "the files in $releases/$release are damaged; starting release $RHIZOME_RELEASE"
  elif count_start || { [ -n "$previous" ] && ! is_whole "$previous"; }; then
    RHIZOME_RELEASE=$release
  else
    RHIZOME_RELEASE=${previous:-installed}
    say "release ${version:-$release} did not serve in three starts; starting release $RHIZOME_RELEASE"
  fi
fi
home=$releases/$RHIZOME_RELEASE
[ "$RHIZOME_RELEASE" != installed ] || home=$RHIZOME_INSTALLATION
trap - TERM INT HUP
! $stopping || exit 0
export RHIZOME_RELEASE
exec "$home/bin/rhizome" "$@"
