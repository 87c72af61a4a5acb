# SPDX-License-Identifier: Apache-2.0
"""Records what the original of a table model answers and refuses.

A case has its rows as the `instances` of a request, so the node's own reader decides their types.
"""

import csv
import json
import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy
from columns import Column, draw_rows
from job import TOLERANCE, Job, UnsupportedError, encode
from originals import REFUSALS, Original, Row, describe
from refusals import Domain

SIGNED_ROWS = 8
CASE_ROWS = [1, 300]
ODD_SHARE = 0.15
MAX_ODD_COLUMNS = 16
MAX_SAMPLES = 10_000
SAMPLES_IN_A_CASE = 500
# Finding a refused row among others takes several calls of the original.
MAX_REFUSED_ROWS = 300
# If the two likeliest classes are nearer than this, rounding decides the label.
TIE = 1e-4
MISSING_NUMBERS = ("", "na", "n/a", "nan", "null", "none", "#n/a", "<na>")


class Cases:
    def __init__(self, job: Job, original: Original, answers: dict[str, Callable[[Any], Any]]) -> None:
        """`answers` has the function of the original for each output."""
        self.job = job
        self.original = original
        self.answers = answers
        self.count = 0
        self.refused = 0

    def record_trials(self, answered: Row, domains: list[Domain]) -> None:
        """The domains only keep refused rows apart from the others. The original judges each row."""
        columns = self.original.columns
        random = numpy.random.default_rng(0)
        odd = [column.odd_values() for column in columns]

        def draw(count: int, odd_share: float) -> list[Row]:
            rows = draw_rows(columns, count)
            for row in rows:
                for index, (column, domain) in enumerate(zip(columns, domains, strict=True)):
                    if random.random() < odd_share:
                        row[index] = odd[index][random.integers(len(odd[index]))]
                    if not is_within(row[index], column, domain):
                        row[index] = answered[index]
            return rows

        # Nodes of earlier releases must pass the signed case too, so it has no odd values.
        self.record(draw(SIGNED_ROWS, 0), "test rows")
        for count in CASE_ROWS:
            self.record(draw(count, ODD_SHARE), "test rows")
        large = []
        for index in random.permutation(len(columns))[:MAX_ODD_COLUMNS]:
            column, before, after = columns[index], answered[:index], answered[index + 1 :]
            large += [[*before, one, *after] for one in column.large_values() if is_within(one, column, domains[index])]
            for value in [one for one in odd[index] if not is_within(one, column, domains[index])][:2]:
                self.record([[*before, value, *after]], "test rows")
        self.record(large, "test rows with large numbers")

    def record_samples(self, rows: list[Row]) -> None:
        self.refused = 0
        # Complete rows come first, so that they are compared however many of the others are refused.
        rows = sorted(rows, key=lambda row: None in row)
        starts = range(0, len(rows), SAMPLES_IN_A_CASE)
        done = sum(self.record(rows[start : start + SAMPLES_IN_A_CASE], "rows of --samples") for start in starts)
        self.job.notes.append(f"{done} rows of --samples are compared; the original refuses {self.refused} of them")

    def record(self, rows: list[Row], origin: str) -> int:
        """Returns the number of recorded rows."""
        if not rows or self.refused >= MAX_REFUSED_ROWS:
            return 0
        table = self.original.table_of(rows)
        try:
            outputs = {name: answer(table) for name, answer in self.answers.items()}
        except REFUSALS as error:
            if len(rows) > 1:
                return self.record(rows[: len(rows) // 2], origin) + self.record(rows[len(rows) // 2 :], origin)
            self.refused += 1
            self.write(rows, {}, origin, describe(error))
            return 1
        tied = numpy.zeros(len(rows), bool)
        if "probabilities" in outputs:
            ranked = numpy.sort(outputs["probabilities"], axis=1)
            tied = ~(ranked[:, -1] - ranked[:, -2] >= TIE)
        for kept, names in ((~tied, list(outputs)), (tied, ["probabilities"])):
            if kept.any():
                part = [rows[index] for index in numpy.flatnonzero(kept)]
                self.write(part, {name: outputs[name][kept] for name in names}, origin, "")
        return len(rows)

    def write(self, rows: list[Row], outputs: dict[str, Any], origin: str, refusal: str) -> None:
        case = {
            "instances": [[as_json(value) for value in row] for row in rows],
            "origin": origin,
            "refusal": refusal,
            "inputs": [],
            "outputs": [encode(name, value) for name, value in outputs.items()],
            "tolerance": TOLERANCE,
        }
        file = self.job.folder.parent / "cases" / f"{self.count:04}.json"
        file.write_text(json.dumps(case), encoding="utf-8")
        self.count += 1


def as_json(value: Any) -> Any:
    return json.dumps(value) if isinstance(value, float) and not math.isfinite(value) else value


def is_within(value: Any, column: Column, domain: Domain) -> bool:
    if value is None:
        return domain.takes_missing
    if not domain.takes_unknown:
        return value in column.categories
    return isinstance(value, str) or (domain.lowest <= value <= domain.highest and value not in domain.poles)


def read_samples(file: Path, original: Original) -> list[Row]:
    """Reads a CSV file. A model of one text also takes a text on each line."""
    columns = original.columns
    try:
        with file.open(encoding="utf-8-sig", newline="") as lines:
            separator = max(",;\t", key=lines.readline().count)
            lines.seek(0)
            is_plain = len(columns) == 1 and columns[0].vocabulary and file.suffix.lower() not in (".csv", ".tsv")
            reader = ([line.rstrip("\r\n")] for line in lines) if is_plain else csv.reader(lines, delimiter=separator)
            records = [record for _, record in zip(range(MAX_SAMPLES + 1), reader, strict=False) if record]
    except (OSError, UnicodeError, csv.Error) as error:
        raise UnsupportedError(f"--samples must be a CSV file in UTF-8 for a model of tables: {error}") from None
    places, has_header = ([0], False) if is_plain or not records else find_places(records[0], original)
    rows = []
    for number, record in enumerate(records[has_header:], 1):
        cells = [record[place] if 0 <= place < len(record) else "" for place in places]
        rows.append([read_cell(*pair, separator, number) for pair in zip(cells, columns, strict=True)])
    if not rows:
        raise UnsupportedError(f"--samples: {file.name} has no rows")
    return rows


def find_places(first: list[str], original: Original) -> tuple[list[int], bool]:
    """Returns each column's position in the file, or -1 if it is not needed, and whether the file has a header."""
    # LightGBM writes the spaces of a name as underscores.
    header = [name.strip().replace(" ", "_") for name in first]
    names = [column.name.strip().replace(" ", "_") if column.readers else None for column in original.columns]
    lacking = [name for name in names if name is not None and name not in header]
    if not lacking:
        return [-1 if name is None else header.index(name) for name in names], True
    if original.has_names:
        raise UnsupportedError(f"--samples needs a column named '{lacking[0]}'; its header has {first[:12]}")
    if len(first) != len(names):
        raise UnsupportedError(f"--samples has {len(first)} columns; give it the model's {len(names)}, in their order")
    return [-1 if name is None else place for place, name in enumerate(names)], all(one[:1].isalpha() for one in header)


def read_cell(cell: str, column: Column, separator: str, row: int) -> Any:
    if column.holds_text:
        return cell if cell or column.vocabulary else None
    text = cell.strip().lower()
    if text in MISSING_NUMBERS:
        return None
    if text in ("true", "false"):
        return text == "true"
    try:
        return int(text) if column.holds_long_ids else float(text.replace(",", ".") if separator == ";" else text)
    except ValueError:
        raise UnsupportedError(f"--samples: row {row}, column '{column.name}': '{cell[:40]}' is not a number") from None
