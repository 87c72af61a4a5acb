@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Starts Rhizome on Windows. The launcher `rhizome` beside it explains the variables and the JVM flags.
setlocal DisableDelayedExpansion

set "java=%~dp0..\runtime\bin\java.exe"
if exist "%java%" goto choose
set "java=java.exe"
if not defined JAVA_HOME goto choose
set "java=%JAVA_HOME:"=%\bin\java.exe"
if exist "%java%" goto choose
echo rhizome: JAVA_HOME has no bin\java.exe; install Java 25 or newer, and set JAVA_HOME to it 1>&2
exit /b 1

:choose
set "heap=%RHIZOME_HEAP%"
set "flags=-Xms64m -Xmx256m -Xmn48m -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Drhizome.terminal=false"
call :find_command %*
if "%command%"=="up" call :node_flags
if "%command%"=="prepare" call :node_flags
if "%command%"=="seal" call :node_flags
if "%command%"=="leave" call :node_flags
if "%command%"=="sim" call :simulator_flags
if "%command%"=="job" set "flags=%flags% -XX:TieredStopAtLevel=4"
set "flags=%flags% -Dio.netty.jfr.enabled=false -Dio.netty.leakDetection.level=disabled -Dbrotli4j.library.path=none"
set "flags=%flags% --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow"
"%java%" -XX:+UseSerialGC -Xlog:disable %flags% %RHIZOME_JAVA_OPTS% -cp "%~dp0..\lib\*" io.rhizome.node.cli.Main %*
exit /b %ERRORLEVEL%

rem The command is the first argument other than --debug and node. `join` may run a node, like `up`.
:find_command
if "%~1"=="--debug" shift
if "%~1"=="node" shift
set "command=%~1"
if "%command%"=="join" set "command=up"
goto :eof

:simulator_flags
if not defined heap set "heap=4g"
set "flags=-Xmx%heap% -XX:NewRatio=5 -XX:MaxTenuringThreshold=1 -Drhizome.terminal=false"
goto :eof

:node_flags
if not defined heap set "heap=256m"
if not defined OMP_WAIT_POLICY set "OMP_WAIT_POLICY=PASSIVE"
if not defined ORT_DISABLE_TELEMETRY set "ORT_DISABLE_TELEMETRY=1"
set "CUDA_DEVICE_ORDER=PCI_BUS_ID"
if not defined NVIDIA_TF32_OVERRIDE set "NVIDIA_TF32_OVERRIDE=0"
set /a "direct=2*%heap:~0,-1%"
set "flags=-Xms32m -Xmx%heap% -XX:MaxDirectMemorySize=%direct%%heap:~-1% -XX:NewSize=8m -XX:NewRatio=8"
set "flags=%flags% -XX:-ShrinkHeapInSteps -XX:MarkSweepDeadRatio=0 -XX:SoftRefLRUPolicyMSPerMB=50"
set "flags=%flags% -XX:MetaspaceSize=96m -XX:-UsePerfData"
set "flags=%flags% -XX:+ExitOnOutOfMemoryError -Drhizome.warmUp=true -Dai.djl.offline=true"
set "flags=%flags% -Dio.grpc.netty.useCustomAllocator=true -Dio.netty.recycler.maxCapacityPerThread=0"
for %%p in (java.base/java.io java.base/java.lang java.base/java.lang.invoke java.base/java.lang.reflect) do call :open %%p
for %%p in (java.base/java.math java.base/java.net java.base/java.nio java.base/java.text) do call :open %%p
for %%p in (java.base/java.time java.base/java.util java.base/java.util.concurrent) do call :open %%p
for %%p in (java.base/java.util.concurrent.atomic java.base/java.util.concurrent.locks) do call :open %%p
for %%p in (java.base/jdk.internal.access java.base/jdk.internal.misc java.base/sun.nio.ch) do call :open %%p
for %%p in (java.base/sun.reflect.generics.reflectiveObjects java.base/sun.util.calendar) do call :open %%p
for %%p in (java.management/com.sun.jmx.mbeanserver java.management/sun.management) do call :open %%p
for %%p in (jdk.internal.jvmstat/sun.jvmstat.monitor jdk.management/com.sun.management.internal) do call :open %%p
goto :eof

:open
set "flags=%flags% --add-opens=%1=ALL-UNNAMED"
goto :eof
