#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Installs a release of Rhizome for this user, on Linux or macOS: install.sh RELEASE [--pytorch]
#
#   RELEASE    the URL or the directory under which SHA256SUMS and the archives lie
#   --pytorch  add TorchScript, on Linux; an installation that has it keeps it
#
# Needs neither Java nor root. It unpacks into ~/.local/lib/rhizome, and links ~/.local/bin/rhizome to that. A second
# run replaces the program and keeps all data. Only the last line runs anything, so a download that breaks off is harmless.
set -eu
umask 022

# The path has no version, because the unit of `rhizome up --service` names it.
installation=$HOME/.local/lib/rhizome
link=$HOME/.local/bin/rhizome
work=$installation.unpacking

fail() {
  echo "cannot install Rhizome: $*" >&2
  exit 1
}

# Puts the earlier installation back if the new one has not taken its place.
clean_up() {
  [ -e "$installation" ] || [ ! -e "$installation.replaced" ] || mv "$installation.replaced" "$installation"
  rm -rf "$work" "$installation.replaced"
}

# fetch NAME: copies a file of the release into $work.
fetch() {
  case $release in
    http://* | https://*)
      curl --fail --silent --show-error --location --proto-redir =https --retry 3 --connect-timeout 30 \
        --speed-limit 1 --speed-time 120 --output "$work/$1" "$release/$1"
      ;;
    *)
      [ -d "$release" ] || fail "$release is no directory; if it is an address, put https:// before it"
      cp "$release/$1" "$work/$1"
      ;;
  esac || fail "could not get $release/$1; check the address, and run the command again"
}

sha256() {
  if command -v sha256sum >/dev/null; then sha256sum; else shasum -a 256; fi
}

# unpack PACKAGE: fetches this platform's archive of a package, checks its digest, and unpacks it into $work/files.
unpack() {
  pattern="^[0-9a-f]\{64\} [ *]$1-[0-9][0-9A-Za-z.+-]*-$platform\.tar\.gz\$"
  count=$(grep -c "$pattern" "$work/SHA256SUMS") || true
  [ "$count" = 1 ] || fail "$release/SHA256SUMS lists $count archives of $1 for $platform; name a release that has one"
  line=$(grep "$pattern" "$work/SHA256SUMS")
  archive=${line##*[ *]}
  echo "getting $archive ..." >&2
  fetch "$archive"
  digest=$(sha256 <"$work/$archive")
  [ "${digest%% *}" = "${line%% *}" ] ||
    fail "$archive has the digest ${digest%% *}, but SHA256SUMS says ${line%% *}; run the command again, or tell the publisher"
  tar -xzof "$work/$archive" -C "$work/files" || fail "could not unpack $archive into $work; it needs 1 GB of disk"
  rm "$work/$archive"
}

lock_installation() {
  [ ! -e "$link" ] || [ -L "$link" ] || fail "$link exists and is not a link; move it away"
  [ ! -e "$installation" ] || [ -f "$installation/COMPONENTS.tsv" ] ||
    fail "$installation exists and is not an installation of Rhizome; move it away"
  mkdir -p "${installation%/*}" "${link%/*}"
  if command -v flock >/dev/null; then
    exec 9>"$installation.lock"
    flock -n 9 || fail "another installation holds $installation.lock; wait until it has ended"
  fi
  clean_up # An earlier run may have been killed.
  trap clean_up EXIT
  trap 'exit 1' HUP INT TERM
}

# replace_installation DIRECTORY
replace_installation() {
  needed='glibc 2.34 or macOS 14'
  [ -d "$1/runtime" ] || needed='Java 25 or newer, because this archive has none'
  # The option keeps this check from making a class archive for the temporary path.
  version=$(RHIZOME_JAVA_OPTS=-Xshare:auto "$1/bin/rhizome" version </dev/null 9>&-) ||
    fail "the new program does not start on this machine; it needs $needed"
  find "$1" ! -type l -exec sync {} +
  [ ! -e "$installation" ] || mv "$installation" "$installation.replaced"
  mv "$1" "$installation"
  rm -f "$link"
  ln -s "$installation/bin/rhizome" "$link"
}

main() {
  case $#:${1:-}:${2:-} in
    1:[!-:]* | 2:[!-:]*:--pytorch) release=${1%/} ;;
    *) fail "usage: install.sh RELEASE [--pytorch], where RELEASE is the URL or directory that has SHA256SUMS" ;;
  esac
  machine="$(uname -s) $(uname -m)"
  case $machine in
    'Linux x86_64' | 'Linux aarch64') platform=linux-${machine#* } ;;
    'Darwin arm64') platform=macos-aarch64 ;;
    *) fail "no archive fits $machine; use Linux on x86-64 or arm64, Apple silicon without Rosetta, or install.ps1 on Windows" ;;
  esac
  [ $# = 1 ] || [ "$platform" != macos-aarch64 ] || fail "TorchScript needs Linux; leave out --pytorch"
  lock_installation
  mkdir -p "$work/files"
  fetch SHA256SUMS
  unpack rhizome
  if [ $# = 2 ] || [ -e "$installation/COMPONENTS-pytorch.tsv" ]; then unpack rhizome-pytorch; fi
  replace_installation "$work"/files/rhizome-*

  echo "installed $link: $version"
  if [ -e "$installation.replaced" ]; then
    echo "if a node runs here, restart it now; for the service on Linux: systemctl --user restart rhizome"
  fi
  if [ "$(command -v rhizome)" != "$link" ]; then
    echo "put it first on your PATH, here and in your shell's profile: export PATH=\"\$HOME/.local/bin:\$PATH\""
  fi
}

main "$@"
