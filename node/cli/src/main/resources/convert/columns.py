# SPDX-License-Identifier: Apache-2.0
"""Finds out what the input columns of a fitted model hold, and draws rows like those that it was trained on."""

from dataclasses import dataclass, field
from typing import Any

import numpy

MISSING_SHARE = 0.1
# Words with capitals, accents and single letters, which a vectorizer must split and fold as the original does.
ODD_WORDS = ["Café", "ÜBER", "a", "I", "x2", "don't", "well-known", "the", "unheard_of"]


@dataclass
class Column:
    name: str
    categories: list[Any] = field(default_factory=list)
    vocabulary: list[str] = field(default_factory=list)
    # The thresholds of the trees or bins that read it.
    cuts: list[float] = field(default_factory=list)
    centre: float | None = None
    spread: float = 1.0
    may_be_missing: bool = False
    takes_unknown: bool = False
    is_positive: bool = False

    @property
    def holds_text(self) -> bool:
        return bool(self.vocabulary) or any(isinstance(value, str) for value in self.categories)

    def draw(self, random: Any, scales: Any) -> Any:
        """Returns a value for each row. Without other knowledge, a row's numbers have the size of its scale."""
        rows = len(scales)
        if self.vocabulary:
            return numpy.array([self.draw_text(random) for _ in range(rows)], object)
        if self.categories:
            unknown = ["never seen"] if self.takes_unknown and self.holds_text else []
            values = random.choice(numpy.array(self.categories + unknown, object if self.holds_text else float), rows)
        elif self.centre is not None:
            # Real data has few digits, so its values often lie exactly on a threshold.
            digits = 1 - int(numpy.floor(numpy.log10(self.spread)))
            values = random.normal(self.centre, self.spread, rows).round(digits)
        elif self.cuts:
            gap = (numpy.ptp(self.cuts) or 1) / len(self.cuts)
            values = random.choice(self.cuts, rows) + gap * random.normal(size=rows) * random.integers(0, 2, rows)
        else:
            values = numpy.abs(random.normal(size=rows)) * scales
        if self.is_positive and not self.categories:
            values = numpy.where(values == 0, self.spread, numpy.abs(values))
        # Always drawn, so that the next columns keep the values that the original was probed with.
        gaps = random.random(rows) < MISSING_SHARE
        if self.may_be_missing:
            values[gaps] = numpy.nan
        return values

    def draw_text(self, random: Any) -> str:
        if random.random() < MISSING_SHARE:
            return ""
        known = [self.vocabulary[index] for index in random.integers(0, len(self.vocabulary), random.integers(1, 20))]
        words = [*known, known[0], known[-1].capitalize(), *random.choice(ODD_WORDS, 2)]
        return "".join(word + random.choice([" ", " ", ", ", "! "]) for word in words)


def is_missing(value: Any) -> bool:
    return value is None or (isinstance(value, float) and numpy.isnan(value))


def steps_of(step: Any) -> list[Any]:
    """Returns the steps of a pipeline and of those inside it, without the ones that change nothing."""
    if hasattr(step, "best_estimator_"):
        return steps_of(step.best_estimator_)
    if hasattr(step, "steps"):
        return [inner for _, outer in step.steps for inner in steps_of(outer)]
    unchanged = step in (None, "passthrough") or (kind_of(step) == "FunctionTransformer" and step.func is None)
    # The samplers of imbalanced-learn act only in training.
    return [] if unchanged or hasattr(step, "fit_resample") else [step]


def kind_of(step: Any) -> str:
    """Returns the name of a class of scikit-learn. A user's own class may compute anything, so it has none."""
    return type(step).__name__ if type(step).__module__.startswith("sklearn.") else ""


def is_selector(step: Any) -> bool:
    return bool(kind_of(step)) and hasattr(step, "get_support")


def branches_of(transformer: Any) -> list[tuple[Any, list[int]]]:
    """Returns each step of a ColumnTransformer with the positions of its columns."""
    branches = [(step, transformer._transformer_to_input_indices[name]) for name, step, _ in transformer.transformers_]
    return [(step, positions) for step, positions in branches if step != "drop" and len(positions) > 0]


def inspect(steps: list[Any], columns: list[Column]) -> None:
    """Notes what the steps have learnt about their columns, as far as each column is still one of the input."""
    for step in steps:
        if is_selector(step):
            columns = [columns[index] for index in step.get_support(indices=True)]
            continue
        kind = kind_of(step)
        if kind == "ColumnTransformer":
            for branch, positions in branches_of(step):
                inspect(steps_of(branch), [columns[position] for position in positions])
        elif kind == "FeatureUnion":
            for _, branch in step.transformer_list:
                inspect(steps_of(branch), columns)
        elif hasattr(step, "vocabulary_"):
            columns[0].vocabulary = sorted(step.vocabulary_)
        elif getattr(step, "n_features_in_", 0) == len(columns):
            for index, column in enumerate(columns):
                inspect_column(step, index, column)
        if kind != "SimpleImputer":
            return


def inspect_column(step: Any, index: int, column: Column) -> None:
    kind = kind_of(step)
    if hasattr(step, "categories_"):
        known = step.categories_[index].tolist()
        column.categories = [value for value in known if not is_missing(value)]
        column.may_be_missing |= any(isinstance(value, float) and is_missing(value) for value in known)
        column.takes_unknown = getattr(step, "handle_unknown", "") != "error"
    elif kind == "SimpleImputer":
        column.may_be_missing = isinstance(step.missing_values, float) and is_missing(step.missing_values)
        usual = step.statistics_[index]
        if isinstance(usual, str):
            column.categories = [usual]
        elif not is_missing(usual):
            column.centre, column.spread = float(usual), abs(float(usual)) / 2 or 1
    elif kind in ("KBinsDiscretizer", "QuantileTransformer"):
        edges = step.bin_edges_[index] if kind == "KBinsDiscretizer" else step.quantiles_[:, index]
        column.cuts = edges[numpy.isfinite(edges)].tolist()
    elif kind == "GaussianNB":
        # Far from its means, 32 bits are too few for its sums of squares.
        column.centre = float(step.theta_[:, index].mean())
        column.spread = float(numpy.sqrt(step.var_[:, index].max())) or 1
    elif kind == "MinMaxScaler":
        column.spread = float(step.data_range_[index]) / 4 or 1
        column.centre = float(step.data_min_[index]) + 2 * column.spread
    elif kind in ("StandardScaler", "RobustScaler", "MaxAbsScaler"):
        centres = getattr(step, "mean_", getattr(step, "center_", None))
        column.centre = 0 if centres is None else float(centres[index])
        column.spread = 1 if step.scale_ is None else float(step.scale_[index])
