# SPDX-License-Identifier: Apache-2.0
# Installs a release of Rhizome for this user, on Windows: install.ps1 RELEASE
#
# RELEASE is the URL under which SHA256SUMS and the archives lie. Needs neither Java nor an administrator.
# It checks the archive's digest, and runs the setup.cmd in it. Failures throw, because `exit` would close the caller's window.
param([Parameter(Mandatory = $true)] [string] $Release)

$ErrorActionPreference = 'Stop'
# The progress bar of Windows PowerShell slows a download to a fraction of its speed.
$ProgressPreference = 'SilentlyContinue'
$Release = $Release.TrimEnd('/')
$work = Join-Path ([IO.Path]::GetTempPath()) "rhizome-$([IO.Path]::GetRandomFileName())"

function Get-ReleaseFile([string] $Name) {
    $file = Join-Path $work $Name
    try {
        Invoke-WebRequest -UseBasicParsing -TimeoutSec 120 -Uri "$Release/$Name" -OutFile $file
    } catch {
        throw "could not get $Release/$Name ($($_.Exception.Message)); check the address, and run the command again"
    }
    $file
}

$null = New-Item -ItemType Directory -Path $work
Push-Location -LiteralPath $work
try {
    $pattern = '^([0-9a-f]{64}) [ *]((rhizome-[0-9][0-9A-Za-z.+-]*)-windows-x86_64\.zip)$'
    $found = @(Select-String -LiteralPath (Get-ReleaseFile 'SHA256SUMS') -Pattern $pattern)
    if ($found.Count -ne 1) {
        throw "$Release/SHA256SUMS lists $($found.Count) archives for windows-x86_64; name a release that has one"
    }
    $expected, $name, $folder = 1..3 | ForEach-Object { $found[0].Matches[0].Groups[$_].Value }
    Write-Host "getting $name ..."
    $archive = Get-ReleaseFile $name
    $digest = (Get-FileHash -Algorithm SHA256 -LiteralPath $archive).Hash.ToLowerInvariant()
    if ($digest -ne $expected) {
        throw "$name has the digest $digest, but SHA256SUMS says $expected; run the command again, or tell the publisher"
    }
    Add-Type -AssemblyName System.IO.Compression.FileSystem
    [IO.Compression.ZipFile]::ExtractToDirectory($archive, $work)
    & $env:ComSpec /d /c "$folder\setup.cmd"
    if ($LASTEXITCODE -ne 0) {
        throw 'Rhizome was not installed, for the reason above'
    }
} finally {
    Pop-Location
    Remove-Item -Recurse -Force -LiteralPath $work -ErrorAction Continue
}
