@echo off
rem SPDX-License-Identifier: Apache-2.0
rem The demo on Windows: deploy\demo [--stay] [--json] [--from DIR]
setlocal DisableDelayedExpansion

cd /d "%~dp0.."
set "java=java.exe"
if defined JAVA_HOME set "java=%JAVA_HOME%\bin\java.exe"
echo building the product, without tests and code checks: mvn -Pproduct package 1>&2
call mvn -q -B -ntp -Pproduct -pl integration-tests -am package
if errorlevel 1 goto failed
"%java%" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "integration-tests\target\unchecked-classes;integration-tests\target\lib\*" io.rhizome.it.demo.Demo %*
exit /b %ERRORLEVEL%

:failed
echo the build failed; if a node of this checkout runs, it locks the jars, so stop it first 1>&2
exit /b 1
