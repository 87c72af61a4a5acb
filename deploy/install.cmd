@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Builds Rhizome and installs it for this user, on Windows: deploy\install [--from DIR]
rem Needs a JDK 25 or newer and Maven 3.10, but no administrator. With --from, it installs that distribution and builds none.
setlocal DisableDelayedExpansion

set "from=%~f2"
cd /d "%~dp0.."
set "java=java.exe"
if defined JAVA_HOME set "java=%JAVA_HOME%\bin\java.exe"
if not defined MAVEN_REPOSITORY set "MAVEN_REPOSITORY=%USERPROFILE%\.m2\repository"
if "%~1"=="" goto build
if "%~1"=="--from" if exist "%from%\lib" goto package
echo usage: deploy\install [--from DIR], where DIR is a built distribution 1>&2
exit /b 1

:build
echo building the product: mvn -Pproduct package 1>&2
call mvn -q -B -ntp "-Dmaven.repo.local=%MAVEN_REPOSITORY%" -Pproduct -pl node/cli -am package
if errorlevel 1 exit /b 1
set "from=node\daemon\target\rhizome"

:package
if exist target\install rmdir /s /q target\install
"%java%" -XX:TieredStopAtLevel=1 deploy\packaging\ProgramTree.java "%from%" target\install windows-x86_64 "%MAVEN_REPOSITORY%" own
if errorlevel 1 exit /b 1
cd target\install
for /d %%d in (rhizome-*) do set "tree=%%d"
copy %tree%\COMPONENTS.tsv %tree%-windows-x86_64.components.tsv >nul
rem Some JDKs put java on the PATH, but not jar.
"%java%" --module jdk.jartool/sun.tools.jar.Main --create --no-manifest --file %tree%-windows-x86_64.zip %tree%
if errorlevel 1 exit /b 1
call %tree%\setup.cmd
if errorlevel 1 exit /b 1
rmdir /s /q %tree%
echo for other Windows PCs, copy this archive, unpack it, and run its setup.cmd in a terminal:
echo   "%CD%\%tree%-windows-x86_64.zip"
