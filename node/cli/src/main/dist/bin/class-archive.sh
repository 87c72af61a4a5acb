# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Finds and makes the class data sharing archive, with which the JVM maps classes instead of loading them.
# The launcher sources this file, after it has defined fail and has_memory, and set home, java, jdk, major and
# CLASSPATH.
#
# The build lists the classes in lib/classes.list. The archive of them lies in lib/ if the owner of the
# installation made it, and otherwise in the user's cache. Its name is a checksum of Java and the jars, so
# an upgrade leads to another name. It gets that name only when it is complete.

class_list=$home/lib/classes.list
class_cache=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/rhizome-classes

# Making an archive takes about 500 MB. These limits leave as much again for a node, and for its files.
min_memory_kib=1048576
min_disk_kib=1048576

# Prints the name, size and time of each file that an archive depends on. The text must depend neither on the locale
# nor on the links that lead to Java, or a service and a terminal would replace each other's archive.
describe_inputs() (
  LC_ALL=C
  # A reproducible build gives all jars the same time, but it writes the list anew.
  set -- "$jdk/bin/java" "$jdk/lib/modules" "$class_list" "$home"/lib/*.jar
  # A Mac may have GNU's stat first on its PATH, whose -f describes the disk. BSD's refuses -c.
  if stat -c %s / >/dev/null; then stat -L -c '%n %s %Y' "$@"; else stat -L -f '%N %z %m' "$@"; fi
)

# Sets archive_name, and sets archive to the file of that name, or to nothing if there is none.
find_archive() {
  archive=
  checksum=$(describe_inputs 2>/dev/null | cksum)
  archive_name=classes-$major-${checksum%% *}.jsa
  if [ -r "$home/lib/$archive_name" ]; then
    archive=$home/lib/$archive_name
  elif [ -r "$class_cache/$archive_name" ] && is_private "$class_cache"; then
    archive=$class_cache/$archive_name
  fi
}

# Succeeds if only this user and root can change a directory or the path to it. An archive is code.
is_private() {
  case $1 in /*) ;; *) return 1 ;; esac
  directory=$1
  # The path as it is written holds the links, and the resolved path holds their targets.
  for path in "$1" "$(cd -P "$1" 2>/dev/null && pwd -P)"; do
    while [ -n "$path" ]; do
      set -- "$@" "$path"
      path=${path%/*}
    done
  done
  # A sticky directory such as /tmp lets no one replace the entries of others.
  exposed=$(find "$@" / -prune \( ! -user "$(id -u)" ! -user 0 -o \
    ! -type l \( -perm -020 -o -perm -002 \) \( ! -perm -1000 -o -path "$directory" \) \) -print 2>&1) &&
    [ -z "$exposed" ] && [ ! -L "$directory" ]
}

# Sets archive_directory to the place for a new archive, and kept_archives to the number that may lie there.
choose_archive_directory() {
  # shellcheck disable=SC3067 # dash, BusyBox and the shells of macOS have -O.
  if [ -O "$home/lib" ] && [ -w "$home/lib" ]; then
    archive_directory=$home/lib kept_archives=1
  else
    # The cache serves all of a user's installations.
    archive_directory=$class_cache kept_archives=3
    # `sudo` may keep the caller's HOME, where root must create nothing.
    existing=$class_cache
    while [ ! -e "$existing" ] && [ "$existing" != "${existing%/*}" ]; do existing=${existing%/*}; done
    # shellcheck disable=SC3067
    [ -O "$existing" ] && (umask 077 && mkdir -p "$class_cache") 2>/dev/null && is_private "$class_cache"
  fi
}

has_spare_disk() {
  [ "$(df -Pk "$archive_directory" | awk 'NR == 2 { print $4 }')" -ge $min_disk_kib ]
}

# make_archive WORK [PREFIX...]: makes the archive in the directory WORK, moves it to its place, and deletes
# older archives and attempts. A failure leaves WORK empty. Call it in a subshell.
make_archive() {
  work=$1
  shift
  # If memory runs out, the kernel kills this process rather than a node.
  echo 1000 2>/dev/null >/proc/self/oom_score_adj || true
  # The class path must be that of later starts. Commands use the archived graph of modules only if their native access
  # is the same too. The other flags may differ.
  if "$@" "$java" -Xshare:dump --enable-native-access=ALL-UNNAMED \
    -XX:+UseSerialGC -Xmx256m -Xmn16m -XX:-UsePerfData -XX:ErrorFile=/dev/null \
    -XX:SharedClassListFile="$class_list" -XX:SharedArchiveFile="$work/archive" >/dev/null 2>&1 &&
    chmod 444 "$work/archive" && sync "$work/archive" && mv -f "$work/archive" "$archive_directory/$archive_name"; then
    # shellcheck disable=SC2010 # The names are this script's own.
    ls -t "$archive_directory" | grep "^classes-$major-.*jsa\$" | grep -vxF "$archive_name" |
      tail -n "+$kept_archives" | while read -r old; do rm -f "$archive_directory/$old"; done
    rm -rf "$archive_directory"/classes-attempt-*
    # An upgrade in place leaves the archives of a Java that is now too old.
    [ "$archive_directory" != "$home/lib" ] || rm -f "$home"/lib/classes-1[0-9][-.]*jsa "$home"/lib/classes-2[0-4][-.]*jsa
  else
    rm -f "$work/archive"
    return 1
  fi
}

# Makes the archive and waits for it.
make_archive_now() {
  choose_archive_directory || fail "cannot write to $home/lib, and $class_cache is no private directory of yours"
  attempt=$(mktemp -d "$archive_directory/classes-attempt-XXXXXX") || fail "cannot write to $archive_directory"
  (make_archive "$attempt") || rm -rf "$attempt"
  # A background attempt may have finished first.
  find_archive
  [ -n "$archive" ] || fail "Java could not write a class archive to $archive_directory; it needs 500 MB of memory and 130 MB of disk"
}

# Starts a process that makes the archive for later starts, unless one was started within this hour. The attempt's
# directory is the lock among concurrent starts, and it stays as the record of a failure.
make_archive_later() {
  has_memory MemAvailable $min_memory_kib && choose_archive_directory || return 0
  attempt=$archive_directory/classes-attempt-${checksum%% *}-$(date -u +%Y%m%d%H)
  mkdir -m 700 "$attempt" 2>/dev/null || return 0
  [ ! -t 2 ] || echo "rhizome: making a class archive in the background, once, for faster starts" >&2
  # The process holds none of the caller's streams, and it is no child of the node, which would not reap it.
  (
    exec </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-
    {
      trap '' HUP
      # The pattern spares the attempt of a running `prepare`, whose name has no hour.
      for other in "$archive_directory"/classes-attempt-*-*; do
        [ "$other" = "$attempt" ] || rm -rf "$other"
      done
      has_spare_disk && make_archive "$attempt" nice -n 19
    } &
  )
}
