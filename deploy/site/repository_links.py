# SPDX-License-Identifier: Apache-2.0
"""A MkDocs hook that keeps links into the repository working on the site.

Pages link to source files, folders and pages outside docs/, which MkDocs does not publish. Each such target
gets a page below repository/, so the site needs no other host. MkDocs itself reports a target that is missing.
"""

import os
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
ICON = ROOT / "node/daemon/src/main/resources/console/icon.svg"
# Code matches first, so that text which only looks like a link is left alone.
CODE_OR_LINK = re.compile(r"(?s:```.*?```)|`[^`\n]*`|\]\((?![a-z]+:)(?P<target>[^)#\s]+)")
# Folders list only these files. Others may be binary, or too large to read in a browser.
LISTED_SUFFIXES = {".csv", ".java", ".json", ".md", ".py", ".sh", ".yaml"}
MAX_HIGHLIGHTED_CHARACTERS = 20_000


def site_path(source: Path) -> str:
    """Returns the name under which MkDocs knows a file or folder of the repository."""
    if source.is_relative_to(DOCS) and source.suffix in {".md", ".png", ".svg"}:
        return source.relative_to(DOCS).as_posix()
    # Web servers often hide names such as .github.
    name = "/".join(part.lstrip(".") for part in source.relative_to(ROOT).parts)
    return f"repository/{name.removesuffix('.md')}.md"


def as_markdown(source: Path) -> str:
    """Returns a page as it is, a folder as a list of links, and any other file as a block of code."""
    if source.suffix == ".md":
        return source.read_text("utf-8")
    if source.is_dir():
        members = sorted(each.relative_to(source) for each in source.rglob("*") if each.suffix in LISTED_SUFFIXES)
        body = "\n".join(f"- [{member}]({source.name}/{member})" for member in members)
    else:
        code = source.read_text("utf-8")
        language = source.suffix[1:] if len(code) <= MAX_HIGHLIGHTED_CHARACTERS else "text"
        body = f"``````{language}\n{code}\n``````"
    return (
        "---\nsearch: {exclude: true}\n---\n"
        f"# {source.name}\n\nThis is `{source.relative_to(ROOT)}` in the repository.\n\n{body}\n"
    )


def relink(source: Path) -> tuple[str, list[Path]]:
    """Returns the Markdown of a source with the site's links, and the targets of those links."""
    targets: list[Path] = []

    def replace(match: re.Match[str]) -> str:
        if not match["target"]:
            return match[0]
        target = (source.parent / match["target"]).resolve()
        if not target.exists() or not target.is_relative_to(ROOT):
            return match[0]
        targets.append(target)
        return "](" + os.path.relpath(site_path(target), Path(site_path(source)).parent)

    return CODE_OR_LINK.sub(replace, as_markdown(source)), targets


def on_files(files: Files, config: MkDocsConfig) -> Files:
    files.append(File.generated(config, "icon.svg", abs_src_path=str(ICON)))
    pending = [(DOCS / page.src_uri, page) for page in files.documentation_pages()]
    while pending:
        source, page = pending.pop()
        page.content_string, targets = relink(source)
        for target in targets:
            if site_path(target) not in files.src_uris:
                added = File.generated(config, site_path(target), content="")
                files.append(added)
                pending.append((target, added))
    return files
