# SPDX-License-Identifier: Apache-2.0
"""A MkDocs hook that adapts the pages, which are written in GitHub's Markdown and have no front matter."""

import re

from mkdocs.structure.pages import Page

LIST_ITEM = re.compile(r"(?:-|\d+\.) ")
# Readers need neither kind of note, and a comment next to a table would become a row of it.
NOTE_FOR_EDITORS = re.compile(r"(?m)^(<!--.*-->|\*.* Do not edit it\.\*)$")
# A search should find how to do something before it finds how that works, or when it changed.
SEARCH_BOOSTS = {"design/": 0.7, "repository/": 0.3, "reference/upgrading.md": 0.5}


def indent_list_contents(markdown: str) -> str:
    """Indents the contents of list items by four spaces, as MkDocs needs. GitHub needs only the marker's width."""
    lines = []
    padding = ""
    in_code = False
    for line in markdown.split("\n"):
        if line.startswith("```"):
            in_code = not in_code
        if line.startswith(" "):
            line = padding + line
        elif line:
            item = None if in_code else LIST_ITEM.match(line)
            padding = " " * (4 - item.end()) if item else ""
        lines.append(line)
    return "\n".join(lines)


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    for prefix, boost in SEARCH_BOOSTS.items():
        if page.file.src_uri.startswith(prefix):
            page.meta.setdefault("search", {"boost": boost})
    return indent_list_contents(NOTE_FOR_EDITORS.sub("", markdown))


def on_page_content(html: str, **_: object) -> str:
    """Removes the backslash that GitHub needs before a | in a table's code."""
    return re.sub(r"<td>.*</td>", lambda cell: cell[0].replace("\\|", "|"), html)
