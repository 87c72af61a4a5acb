#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds rules.jar. Needs a JDK, version 25 or newer.
# Usage: ./build.sh [DIR], where DIR has Rhizome's bin and lib. The default is that of `rhizome` on the PATH.
set -eu

home=${1:-$(dirname "$(dirname "$(readlink -f "$(command -v rhizome || echo .)")")")}
set -- "$home"/lib/rhizome-*.jar
if [ ! -f "$1" ]; then
  echo "build.sh: $home/lib lacks Rhizome's jars; name the installation, as in ./build.sh /opt/rhizome" >&2
  exit 1
fi
home=$(cd "$home" && pwd)
jdk=${JAVA_HOME:+$JAVA_HOME/bin/}

cd "$(dirname "$0")"
rm -rf classes
find src -name '*.java' -exec "${jdk}javac" --release 25 -proc:none -cp "$home/lib/*" -d classes {} +
"${jdk}jar" --create --file rules.jar -C classes . -C resources .
echo "built $PWD/rules.jar"
