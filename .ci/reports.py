# SPDX-License-Identifier: Apache-2.0
"""Reads the test reports that Maven has written in this checkout since a run began."""

import argparse
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

PLUGINS = ("surefire", "failsafe")
TEST_ANNOTATION = re.compile(r"^\s*@(\w*Test|TestFactory|Property|Example|Nested)\b", re.MULTILINE)


def modules(parent: Path = Path()) -> Iterator[Path]:
    """Yields a Maven module and all modules below it, including those that a profile adds."""
    yield parent
    names = {str(module.text) for module in ElementTree.parse(parent / "pom.xml").findall(".//{*}modules/{*}module")}
    for name in sorted(names):
        yield from modules(parent / name)


def reported_cases(plugin: str, since: float) -> Iterator[ElementTree.Element]:
    for module in modules():
        for report in sorted(module.glob(f"target/{plugin}-reports/TEST-*.xml")):
            if report.stat().st_mtime >= since:
                yield from ElementTree.parse(report).iter("testcase")


def declared_classes() -> Iterator[str]:
    """Yields the name of each top-level class that has tests and is not abstract."""
    for module in modules():
        sources = module / "src/test/java"
        for source in sorted(sources.rglob("*.java")):
            text = source.read_text(encoding="utf-8")
            if TEST_ANNOTATION.search(text) and not re.search(rf"\b(abstract class|interface) {source.stem}\b", text):
                yield ".".join(source.relative_to(sources).with_suffix("").parts)


def totals(plugin: str, since: float) -> str:
    cases = list(reported_cases(plugin, since))

    def count(outcome: str) -> int:
        return sum(case.find(outcome) is not None for case in cases)

    return f"{plugin} tests={len(cases)} failures={count('failure')} errors={count('error')} skipped={count('skipped')}"


def check(since: float, allowed: list[str]) -> bool:
    """Prints each test that did not run, and returns true if all of them are allowed to be skipped."""
    passed = True
    reported = set()
    for plugin in PLUGINS:
        for case in reported_cases(plugin, since):
            class_name = case.get("classname", "")
            reported.add(class_name.partition("$")[0])
            skipped = case.find("skipped")
            if skipped is not None:
                test = f"{class_name}#{case.get('name')}"
                reason = (skipped.get("message") or skipped.text or "no reason given").strip().partition("\n")[0]
                planned = test in allowed or class_name.partition("$")[0] in allowed
                print(f"{'skipped as planned' if planned else 'SKIPPED, but must run'}: {test}: {reason}")
                passed &= planned
    # A filter or a wrong class name drops tests without reporting a skip.
    for class_name in declared_classes():
        # ArchUnit reports a class without its package.
        if reported.isdisjoint({class_name, class_name.rpartition(".")[2]}):
            print(f"NOT RUN: {class_name} has no report; check its name (*Test or *IT), its tags and its @BeforeAll")
            passed = False
    return passed


def ran(since: float, classes: list[str]) -> bool:
    """Returns true if each of these integration tests, named without its package, ran and skipped nothing."""
    cases = list(reported_cases("failsafe", since))
    passed = True
    for name in classes:
        own = [case for case in cases if case.get("classname", "").partition("$")[0].endswith("." + name)]
        if not own or any(case.find("skipped") is not None for case in own):
            print(f"SKIPPED, but must run: {name}")
            passed = False
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=("totals", "check", "ran"), help="sum up, or check all or named tests")
    parser.add_argument("started", type=Path, help="a file that was written when the run began")
    parser.add_argument("tests", nargs="*", metavar="CLASS[#METHOD]", help="check: may be skipped; ran: must have run")
    arguments = parser.parse_args()
    since = arguments.started.stat().st_mtime
    if arguments.command == "check":
        return 0 if check(since, arguments.tests) else 1
    if arguments.command == "ran":
        return 0 if ran(since, arguments.tests) else 1
    print("; ".join(totals(plugin, since) for plugin in PLUGINS))
    return 0


if __name__ == "__main__":
    sys.exit(main())
