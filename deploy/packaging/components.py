# SPDX-License-Identifier: Apache-2.0
"""Prints the Maven coordinates and licences of jars as a table: components.py REPOSITORY JAR...

The licences are those that a jar's pom, or its nearest parent, declares in the local Maven repository.
Fails if a jar has none.
"""

import filecmp
import re
import sys
from collections import defaultdict
from pathlib import Path
from xml.etree import ElementTree


def declared_licences(repository: Path, group: str, artifact: str, version: str) -> list[str]:
    pom = repository.joinpath(*group.split("."), artifact, version, f"{artifact}-{version}.pom")
    project = ElementTree.parse(pom).getroot()
    names = [" ".join(name.text.split()) for name in project.findall("{*}licenses/{*}license/{*}name") if name.text]
    parent = project.find("{*}parent")
    if names or parent is None:
        return names
    return declared_licences(
        repository, *(parent.findtext("{*}" + key, "").strip() for key in ("groupId", "artifactId", "version"))
    )


def describe(repository: Path, original: Path) -> tuple[str, str, str]:
    *groups, artifact, version, _ = original.relative_to(repository).parts
    group = ".".join(groups)
    licences = declared_licences(repository, group, artifact, version)
    if not licences:
        sys.exit(f"the pom of {group}:{artifact}:{version} declares no licence; replace that dependency")
    return f"{group}:{artifact}", version, "; ".join(licences)


def find_originals(jar: Path, by_name: dict[str, list[Path]]) -> list[Path]:
    """Returns the jars of the repository that a jar was made from."""
    if merged := re.fullmatch(r"bouncycastle-(.*)-unsigned\.jar", jar.name):
        found = [path for part in ("bcpkix", "bcprov", "bcutil") for path in by_name[f"{part}-jdk18on-{merged[1]}.jar"]]
    else:
        # Jars of different groups may have the same name, such as annotations-1.0.jar.
        found = [path for path in by_name[jar.name] if filecmp.cmp(path, jar, shallow=False)][:1]
    if not found:
        sys.exit(f"{jar.name} is not in the Maven repository; set MAVEN_REPOSITORY to the one that built it")
    return found


def main() -> None:
    repository, *jars = map(Path, sys.argv[1:])
    by_name: dict[str, list[Path]] = defaultdict(list)
    for path in sorted(repository.rglob("*.jar")):
        by_name[path.name].append(path)
    rows = {
        describe(repository, original)
        for jar in jars
        if not jar.name.startswith("rhizome-")
        for original in find_originals(jar, by_name)
    }
    for row in [("component", "version", "licence"), *sorted(rows)]:
        print("\t".join(row))


if __name__ == "__main__":
    main()
