# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Makes a Wine prefix with a JDK 25 for Windows. Source it after common.sh. Needs wine, ld and micromamba.

export WINEPREFIX=$scratch/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe='
# On drive Z, a program would take Linux's /proc for its own.
drive_c=$WINEPREFIX/drive_c
# shellcheck disable=SC2034 # used by the scripts that source this file
windows_jdk='C:\conda\Library\lib\jvm'

# Ends the processes of this prefix, and no others.
stop_wine() {
  wineserver -k || true
  wineserver -w
}

stop_others() {
  stop_wine
}

wine winecfg -v win10 >wine.log 2>&1
# The server makes all sockets, so a script starts it anew in its own network.
stop_wine
micromamba create -y -q -p "$drive_c/conda" --platform win-64 -c conda-forge openjdk=25 >/dev/null
# Wine 8 lacks the random numbers of Windows 10, which TLS and the tokenizers use. An older function gives them.
library=$drive_c/windows/system32/bcryptprimitives.dll
printf 'LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >random.def
[ -e "$library" ] || ld -m i386pep --shared -e 0 -o "$library" random.def
