@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Installs the unpacked archive around this file for this user. A second run replaces the program and keeps all data.
setlocal DisableDelayedExpansion

set "installation=%LOCALAPPDATA%\Programs\rhizome"
rem Windows has this folder on each user's PATH.
set "commands=%LOCALAPPDATA%\Microsoft\WindowsApps"

rem An earlier run may have been killed.
call :clean_up
set "problem=it exists and is not an installation of Rhizome; move it away"
if exist "%installation%" if not exist "%installation%\COMPONENTS.tsv" goto fail
set "problem=this file is not in an unpacked archive; unpack the whole archive first"
if not exist "%~dp0COMPONENTS.tsv" goto fail

set "problem=the files could not be copied; they need 300 MB of disk"
mkdir "%installation%.unpacking"
xcopy "%~dp0*" "%installation%.unpacking" /e /i /q /y >nul
if errorlevel 1 goto fail
del "%installation%.unpacking\setup.cmd"
set "problem=the new program does not start on this machine"
if not exist "%~dp0runtime" set "problem=this archive has no Java; install Java 25 or newer"
call "%installation%.unpacking\bin\rhizome.cmd" version
if not %ERRORLEVEL% == 0 goto fail

set "problem=its files are in use; stop Rhizome, and run the command again"
call :rename_folder "%installation%" rhizome.replaced
if exist "%installation%" goto fail
set "problem=another program, such as a virus scanner, holds the new files; run the command again"
call :rename_folder "%installation%.unpacking" rhizome
if not exist "%installation%" goto fail
call :clean_up

if not exist "%commands%" mkdir "%commands%"
echo @"%%~dp0..\..\Programs\rhizome\bin\rhizome.cmd" %%*>"%commands%\rhizome.cmd"
set "problem=the program is there, but the command could not be written to WindowsApps; put its bin on your PATH"
if not exist "%commands%\rhizome.cmd" goto fail
echo installed "%installation%"; if the command rhizome is not found, put its bin on your PATH
exit /b 0

:fail
call :clean_up
echo cannot install Rhizome in "%installation%": %problem% 1>&2
exit /b 1

rem A virus scanner may hold a new file for a moment. Unlike timeout, ping waits without a console too.
:rename_folder
set tries=0
:rename_again
if exist %1 ren %1 %2 2>nul
if not exist %1 goto :eof
set /a tries+=1
ping -n 2 127.0.0.1 >nul
if %tries% lss 10 goto rename_again
goto :eof

rem Puts the earlier installation back if the new one has not taken its place.
:clean_up
if not exist "%installation%" if exist "%installation%.replaced" ren "%installation%.replaced" rhizome
if exist "%installation%.unpacking" rmdir /s /q "%installation%.unpacking"
if exist "%installation%" if exist "%installation%.replaced" rmdir /s /q "%installation%.replaced"
goto :eof
