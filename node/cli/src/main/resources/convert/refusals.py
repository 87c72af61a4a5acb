# SPDX-License-Identifier: Apache-2.0
"""Finds the values that the original of a table model refuses, by changing one row that it answers."""

import math
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

import numpy
from columns import draw_rows
from job import UnsupportedError
from originals import Original, Row

# The sizes at which numbers overflow in a step: at infinity, in 32 bits, or as a square of 32 bits.
SIZES = [math.inf, 1e300, 3.4e38, 1e18]
# The logarithm is infinite here, which a model may refuse although it imputes the NaN of any lower value.
POLES = [0.0, -1.0]
# Each probe runs the original. Of more columns that pass through the same steps, a sample stands for all.
MAX_PROBED_COLUMNS = 32
MAX_FIRST_ROWS = 100


@dataclass
class Domain:
    """The values that the original takes in one column."""

    takes_missing: bool = True
    takes_unknown: bool = True
    lowest: float = -math.inf
    highest: float = math.inf
    poles: list[float] = field(default_factory=list)


def find_answered_row(original: Original, samples: list[Row]) -> Row:
    usual = [column.usual_value() for column in original.columns]
    # The user's rows come last, because values of this row may enter the signed example.
    for row in [usual, *draw_rows(original.columns, MAX_FIRST_ROWS), *samples[:MAX_FIRST_ROWS]]:
        if not original.refusal_of([row]):
            return row
    cause = original.refusal_of([usual])
    raise UnsupportedError(f"it refuses every trial row ({cause}); pass some rows with --samples")


class Probe:
    def __init__(self, original: Original, row: Row) -> None:
        self.original = original
        self.row = row
        self.domains = [Domain() for _ in row]

    def find_domains(self) -> list[Domain]:
        columns = self.original.columns
        groups = defaultdict(list)
        for index, column in enumerate(columns):
            groups[tuple(column.readers), bool(column.categories)].append(index)
        for group in groups.values():
            first = columns[group[0]]
            if first.vocabulary:
                continue
            for index in self.refusing(dict.fromkeys(group)):
                self.domains[index].takes_missing = False
            if first.categories:
                for index in self.refusing({index: columns[index].unseen_values()[0] for index in group}):
                    self.domains[index].takes_unknown = False
                self.limit_categories([index for index in group if not columns[index].holds_text])
            else:
                self.limit_numbers(group)
        return self.domains

    def takes(self, changes: dict[int, Any]) -> bool:
        return not self.original.refusal_of([[changes.get(index, value) for index, value in enumerate(self.row)]])

    def refusing(self, changes: dict[int, Any]) -> list[int]:
        """Returns the columns whose change is enough for a refusal."""
        if not changes or self.takes(changes):
            return []
        sample = list(changes)[:: math.ceil(len(changes) / MAX_PROBED_COLUMNS)]
        if len(changes) == 1 or not any(self.takes({index: changes[index]}) for index in sample):
            return list(changes)
        return [index for index, value in changes.items() if not self.takes({index: value})]

    def limit_categories(self, group: list[int]) -> None:
        floats = [index for index in group if not self.original.columns[index].holds_long_ids]
        for index in self.refusing(dict.fromkeys(floats, math.inf)):
            self.domains[index].lowest, self.domains[index].highest = -SIZES[1], SIZES[1]

    def limit_numbers(self, group: list[int]) -> None:
        for index, lowest, highest in zip(group, self.limits(group, -1), self.limits(group, 1), strict=True):
            self.domains[index].lowest, self.domains[index].highest = lowest, highest
        for pole in POLES:
            for index in self.refusing({index: pole for index in group if self.domains[index].lowest < pole}):
                self.domains[index].poles.append(pole)

    def limits(self, group: list[int], sign: int) -> list[float]:
        for size in SIZES:
            if self.takes(dict.fromkeys(group, sign * size)):
                return [sign * size] * len(group)
        # The ends of the domains of roots and logarithms.
        for limit in [0.0, math.nextafter(0, 1), math.nextafter(-1, 0)] if sign < 0 else []:
            beyond = dict.fromkeys(group, math.nextafter(limit, -math.inf))
            if self.takes(dict.fromkeys(group, limit)) and self.refusing(beyond) == group:
                return [limit] * len(group)
        return [self.bisect(index, sign * SIZES[-1]) for index in group]

    def bisect(self, index: int, refused: float) -> float:
        """Returns the last value that is answered on the way to a refused one, to about seven digits."""
        if self.takes({index: refused}):
            return refused
        answered = self.row[index] or 0.0
        for _ in range(30):
            middle = float(numpy.sinh(numpy.arcsinh([answered, refused]).mean()))
            answered, refused = (middle, refused) if self.takes({index: middle}) else (answered, middle)
        # A limit is often a round number that occurs in the data.
        rounded = round(refused, 5)
        is_between = min(answered, refused) <= rounded <= max(answered, refused)
        return rounded if is_between and self.takes({index: rounded}) else answered
