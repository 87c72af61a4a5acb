# SPDX-License-Identifier: Apache-2.0
"""Downloads one archive for `rhizome gpu setup`, which checks its digest: fetch.py REGISTRY PACKAGE FILE

The machine needs only Python and pip. pip fetches rattler, the library for conda packages, and rattler fetches Maven.
Each knows its own registry, and reads the user's mirrors. Everything is written into the current directory.
Exits with status 3 if pip is missing, or if this Python is too old.
"""
import asyncio
import glob
import hashlib
import importlib.util
import os
import subprocess
import sys
from pathlib import Path

UNFIT_PYTHON = 3
RATTLER = "py-rattler==0.30.0"
RATTLER_PYTHON = (3, 10)
# The wheels for Linux, macOS and Windows.
RATTLER_DIGESTS = [
    "61109958a5f0ae70bb4c94d71f7ebd72108661e35422b4bd4a823758aaaff138",
    "2f5377658a17acd0051a7b554bffd0eeac962604803ff21b2cf9e16d9a4f8d7e",
    "01f325df4a174af9f7ebdc286f2c8dcda71f9719d2c3a96c8d6768aa76714a6d",
    "30b3a85d4b722cf4337834ccc6d614484de10ae95cb84e00582531f09147ed0a",
    "ccac06505f0d1bcfa75448e42171346912ca3a31ca9a97deebda0ce3dbb960cc",
]
MAVEN = "maven-3.9.16-ha770c72_0.conda"
MAVEN_DIGEST = "47251ad1bf1dd44ecc72f088ef12423af355eea717f92236708608b5809b3c61"
TIMEOUT_SECONDS = 3600


def run(*command: str) -> None:
    if subprocess.call(command) != 0:
        sys.exit(1)


def run_pip(*arguments: str) -> None:
    # Debian and Fedora keep a pip for virtual environments, which runs from its wheel.
    wheels = sorted(glob.glob("/usr/share/python-wheels/pip-*.whl"))
    if importlib.util.find_spec("pip"):
        pip = ["-m", "pip"]
    elif wheels:
        pip = [wheels[-1] + "/pip"]
    else:
        sys.exit(UNFIT_PYTHON)
    run(sys.executable, *pip, *arguments,
        "--no-deps", "--only-binary=:all:", "--no-cache-dir", "--disable-pip-version-check")


def fetch_wheel(package: str, file: str) -> None:
    platform = file.rsplit("-", 1)[1].split(".")[0]
    run_pip("download", "--python-version=3.11", f"--platform={platform}", "--dest=.", package)


def import_rattler(module: str):
    if sys.version_info < RATTLER_PYTHON:
        sys.exit(UNFIT_PYTHON)
    if not Path("python").exists():
        Path("rattler.txt").write_text(" --hash=sha256:".join([RATTLER, *RATTLER_DIGESTS]))
        run_pip("install", "--quiet", "--no-user", "--target=python", "--require-hashes", "--requirement=rattler.txt")
    sys.path.insert(0, os.path.abspath("python"))
    return importlib.import_module(module)


def fetch_conda(subdirectory: str, file: str) -> None:
    rattler = import_rattler("rattler")
    client = rattler.Client.from_config(rattler.Config.load_from_default_locations("rattler"), timeout=TIMEOUT_SECONDS)
    url = f"{rattler.Channel('conda-forge').base_url}{subdirectory}/{file}"
    print("Downloading", file, flush=True)
    try:
        asyncio.run(import_rattler("rattler.package_streaming").download_to_path(client, url, Path(file).absolute()))
    except Exception as error:  # rattler's errors have no common class
        sys.exit(f"cannot download {url}: {error}")


def fetch_jar(package: str, file: str) -> None:
    fetch_conda("linux-64", MAVEN)
    if hashlib.sha256(Path(MAVEN).read_bytes()).hexdigest() != MAVEN_DIGEST:
        sys.exit(f"{MAVEN} is not the expected file")
    import_rattler("rattler.package_streaming").extract(MAVEN, "maven")
    program = Path("maven/opt/maven/bin", "mvn.cmd" if os.name == "nt" else "mvn").absolute()
    # Without this directory, Maven would take the options of a project further up.
    Path(".mvn").mkdir(exist_ok=True)
    print("Downloading", file, flush=True)
    run(str(program), "--batch-mode", "--quiet", "--strict-checksums", "-Dmaven.repo.local=repository",
        "dependency:3.9.0:copy", f"-Dartifact={package}", f"-DoutputDirectory={Path.cwd()}")


if __name__ == "__main__":
    # pip keeps a whole wheel in the temporary directory, and the system's may be small.
    os.environ.update(TMPDIR=os.getcwd(), PIP_ROOT_USER_ACTION="ignore")
    {"PYPI": fetch_wheel, "CONDA_FORGE": fetch_conda, "MAVEN": fetch_jar}[sys.argv[1]](*sys.argv[2:])
    # rattler's threads can crash an interpreter that shuts down.
    os._exit(0)
