# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Makes a Wine prefix with a JDK, Maven and a clone of the last commit. Source it after common.sh.
# Needs root, what wine.sh needs, and a checkout that Linux has built with the same goals.
# shellcheck source=.ci/packages/wine.sh
source "$checkout/.ci/packages/wine.sh"

repository=$HOME/.m2/repository
maven=$(mvn -B --version | sed -n 's/^Apache Maven \([^ ]*\).*/\1/p')
profile=$drive_c/users/$(id -un)
clone="$drive_c/a checkout"

# Maven runs offline under Wine, so Linux's fetches what only Windows needs.
fetch() {
  mvn -q -B -ntp -N -f "$checkout" dependency:get -Dtransitive=false "-Dartifact=$1"
}

version_of() {
  sed -n "s|.*<$1.version>\(.*\)</.*|\1|p" "$checkout/pom.xml"
}

# in_checkout COMMAND...: runs a command of Windows in an empty network.
in_checkout() {
  (cd "$clone" && JAVA_HOME=$windows_jdk WINEPATH="C:\\apache-maven-$maven\\bin" \
    unshare --net sh -c 'ip link set lo up && exec wine cmd /c "$@"' sh "$@" </dev/null 2>&1 | cat) && stop_wine
}

fetch "org.apache.maven:apache-maven:$maven:zip:bin"
fetch "com.google.protobuf:protoc:$(version_of protobuf):exe:windows-x86_64"
fetch "io.grpc:protoc-gen-grpc-java:$(version_of grpc):exe:windows-x86_64"
brotli=$(basename "$checkout"/node/daemon/target/rhizome/lib/brotli4j-*.jar .jar)
fetch "com.aayushatharva.brotli4j:native-windows-x86_64:${brotli##*-}"
unzip -q -d "$drive_c" "$repository/org/apache/maven/apache-maven/$maven/apache-maven-$maven-bin.zip"
# Wine 8 misreads a loop in Maven's own launcher.
home=C:/apache-maven-$maven
printf '%s %s\n' "@%JAVA_HOME%\\bin\\java @.mvn/jvm.config -cp \"$home/boot/*;\" -Dclassworlds.conf=$home/bin/m2.conf -Dmaven.home=$home" \
  '"-Dmaven.multiModuleProjectDirectory=%CD%" org.codehaus.plexus.classworlds.launcher.Launcher %*' \
  >"$drive_c/apache-maven-$maven/bin/mvn.cmd"
mkdir "$profile/.m2"
ln -s "$repository" "$profile/.m2/repository"
echo '<settings><offline>true</offline></settings>' >"$profile/.m2/settings.xml"
git clone -q --config core.autocrlf=true "$checkout" "$clone"
