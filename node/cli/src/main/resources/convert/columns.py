# SPDX-License-Identifier: Apache-2.0
"""Finds out what the input columns of a fitted model hold, and draws rows like those that it was trained on."""

import copy
import math
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import numpy

ROW_SCALES = [0.1, 1, 10, 100]
# A date and a time in seconds, which do not fit in 32 bits.
LARGE_NUMBERS = [20260131, 1769817601]
MAX_ODD_WORDS = 40
# The attributes in which estimators keep rows of their training data, or means of them.
POINTS = ("support_vectors_", "_fit_X", "X_train_", "cluster_centers_", "means_")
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
    # How the original's table marks a missing text.
    missing_text: Any = math.nan
    # The values that an imputer replaces, such as -999.
    marks: list[Any] = field(default_factory=list)
    # True if it has pandas' type for categories.
    is_categorical: bool = False
    # True if a step tells its capitals from small letters.
    keeps_case: bool = False
    # The ids of the steps that read it.
    readers: list[int] = field(default_factory=list)

    @property
    def holds_text(self) -> bool:
        return bool(self.vocabulary) or any(isinstance(value, str) for value in self.categories)

    @property
    def holds_long_ids(self) -> bool:
        return any(isinstance(value, int) and abs(value) >= 2**53 for value in self.categories)

    def usual_value(self) -> Any:
        known = self.vocabulary or self.categories
        return known[0] if known else self.centre or 1.0

    def draw(self, random: Any, scales: Any) -> list[Any]:
        """Returns a value for each row. Without other knowledge, a row's numbers have the size of its scale."""
        rows = len(scales)
        if self.vocabulary:
            return [self.draw_text(random) for _ in range(rows)]
        if self.categories:
            return [self.categories[index] for index in random.integers(0, len(self.categories), rows)]
        if self.cuts:
            gap = (numpy.ptp(self.cuts) or 1) / len(self.cuts)
            # Values on a threshold, and so near it that 32 bits cannot tell them from it.
            values = random.choice(self.cuts, rows) * random.choice([1, 1 - 1e-9, 1 + 1e-9], rows)
            values += gap * random.normal(size=rows) * random.integers(0, 2, rows)
        elif self.centre is not None:
            # Real data often has few digits, so its values lie exactly on a threshold.
            digits = 1 - int(numpy.floor(numpy.log10(self.spread)))
            values = random.normal(self.centre, self.spread, rows)
            values[::2] = values[::2].round(digits)
        else:
            values = numpy.abs(random.normal(size=rows)) * scales
        return values.tolist()

    def draw_text(self, random: Any) -> str:
        known = [self.vocabulary[index] for index in random.integers(0, len(self.vocabulary), random.integers(1, 20))]
        words = [*known, known[0], *random.choice(ODD_WORDS, 2)]
        return "".join(word + random.choice([" ", " ", ", ", "! "]) for word in words)

    def unseen_values(self) -> list[Any]:
        """Returns categories that resemble known ones."""
        if self.is_categorical:
            # XGBoost means to refuse an unseen category, but takes one that sorts before a known one for that one.
            last = max(map(str, self.categories)) if self.holds_text else max(self.categories)
            return [last + " unseen" if isinstance(last, str) else last + 1]
        if not self.holds_text:
            return [unseen_after(self.categories, value) for value in (self.categories[-1], self.categories[0])]
        known = str(self.categories[-1])
        similar = [known + " unseen", known.swapcase(), known + " ", unicodedata.normalize("NFD", known), "東京"]
        return [value for value in similar if value not in self.categories]

    def odd_values(self) -> list[Any]:
        """Returns values that real tables have, and that training data may lack."""
        if self.vocabulary:
            foreign = [word for word in self.vocabulary if not word.isascii()]
            finals = [word for word in foreign if word.endswith("ς")]
            words = [word for kind in (self.vocabulary, foreign, finals) for word in spread_over(kind)]
            return ["", *(f"{word.upper()}, İ{word}\u00a0{word.title()}\n東京 🙂" for word in words)]
        if self.categories:
            # INT64 has no missing value.
            return ([] if self.holds_long_ids else [None]) + self.unseen_values() + self.marks
        # Far from the data, all distances are alike, so rounding would decide a model's answer.
        is_far = self.centre is not None and abs(self.centre) > 100 * self.spread
        return ([None] if is_far else [None, -self.spread, 0]) + self.marks

    def large_values(self) -> list[Any]:
        return [] if self.vocabulary or self.categories or self.centre is not None else LARGE_NUMBERS


def spread_over(words: list[str]) -> list[str]:
    return words[:: 1 + len(words) // MAX_ODD_WORDS]


def draw_rows(columns: list[Column], count: int) -> list[list[Any]]:
    random = numpy.random.default_rng(count)
    scales = random.choice(ROW_SCALES, count)
    return [list(row) for row in zip(*(column.draw(random, scales) for column in columns), strict=True)]


def unseen_after(known: list[Any], value: Any) -> Any:
    taken = set(known)
    while value in taken:
        value += 1 if isinstance(value, int) else max(1, math.ulp(value))
    return value


def dense(matrix: Any) -> Any:
    return matrix.toarray() if hasattr(matrix, "toarray") else numpy.asarray(matrix)


def is_missing(value: Any) -> bool:
    return value is None or type(value).__name__ == "NAType" or (isinstance(value, float) and numpy.isnan(value))


def steps_of(step: Any) -> list[Any]:
    """Returns the steps of a pipeline and of those inside it, without the ones that change nothing."""
    if kind_of(step) == "FrozenEstimator":
        return steps_of(step.estimator)
    if hasattr(step, "best_estimator_"):
        return steps_of(step.best_estimator_)
    if hasattr(step, "steps"):
        return [inner for _, outer in step.steps for inner in steps_of(outer)]
    unchanged = step in (None, "passthrough") or (kind_of(step) == "FunctionTransformer" and step.func is None)
    # The samplers of imbalanced-learn act only in training.
    return [] if unchanged or hasattr(step, "fit_resample") else [step]


def parts_of(model: Any) -> tuple[list[Any], Any]:
    """Returns the steps that transform, and the estimator after them or None."""
    steps = steps_of(model)
    last = steps.pop() if hasattr(model, "predict") else None
    return steps + encoder_within(last), last


def encoder_within(estimator: Any) -> list[Any]:
    """Returns the step with which histogram-based boosting numbers its categories, if it has any."""
    if getattr(estimator, "_preprocessor", None) is None or not kind_of(estimator).startswith("HistGradient"):
        return []
    step = copy.copy(estimator._preprocessor)
    # The branch of the other columns only checks them.
    step.transformers_ = [
        (name, "passthrough" if name == "numerical" else branch, mask) for name, branch, mask in step.transformers_
    ]
    return [step]


def members_of(estimator: Any) -> list[Any]:
    """Returns the models to which an estimator passes its table unchanged."""
    kind = kind_of(estimator)
    if kind == "CalibratedClassifierCV":
        return [fold.estimator for fold in estimator.calibrated_classifiers_]
    if kind == "TransformedTargetRegressor":
        return [estimator.regressor_]
    if "ThresholdClassifier" in kind:
        return [getattr(estimator, "estimator_", estimator.estimator)]
    return estimator.estimators_ if kind.startswith(("Voting", "Stacking", "OneVsRest", "MultiOutput")) else []


def all_parts_of(model: Any) -> list[Any]:
    """Returns the steps and estimators of a model and of its members. The first one reads the model's table."""
    steps, last = parts_of(model)
    return steps + ([part for member in members_of(last) for part in all_parts_of(member)] or [last])


def library_of(model: Any) -> str:
    return type(model).__module__.split(".")[0]


def kind_of(step: Any) -> str:
    """Returns the name of a class of scikit-learn. A user's own class may compute anything, so it has none."""
    return type(step).__name__ if type(step).__module__.startswith("sklearn.") else ""


def is_selector(step: Any) -> bool:
    return bool(kind_of(step)) and hasattr(step, "get_support")


def branches_of(transformer: Any) -> list[tuple[Any, list[int]]]:
    """Returns each step of a ColumnTransformer with the positions of its columns."""
    branches = [(step, transformer._transformer_to_input_indices[name]) for name, step, _ in transformer.transformers_]
    return [(step, positions) for step, positions in branches if step != "drop" and len(positions) > 0]


def inspect(model: Any, columns: list[Column], read_trees: Callable[[Any], Any]) -> None:
    """Notes what a model has learnt about its columns, as far as each column is still one of the input."""
    steps, last = parts_of(model)
    columns = inspect_steps(steps, columns)
    if members := members_of(last):
        for member in members:
            inspect(member, columns, read_trees)
        return
    inspect_steps([last], columns)
    trees = read_trees(last)
    if not trees or trees.features != len(columns):
        return
    for feature, known in trees.categories.items():
        columns[feature].categories, columns[feature].is_categorical = known, True
    for mode, feature, value in sorted(trees.splits()):
        if mode == "BRANCH_EQ" and feature not in trees.categories:
            columns[feature].categories.append(value)
        elif abs(value) < 1e30:
            columns[feature].cuts.append(value if abs(value) > 1e-30 else 0.0)


def inspect_steps(steps: list[Any], columns: list[Column]) -> list[Column]:
    """Returns the columns of the steps' result, in which a computed one is a new Column; none if all are computed."""
    for step in steps:
        kind = kind_of(step)
        if not columns:
            break
        if kind == "ColumnTransformer":
            columns = inspect_branches(step, columns)
            continue
        if kind == "FeatureUnion":
            for _, branch in step.transformer_list:
                inspect_steps([*steps_of(branch), None], columns)
            return []
        for index, column in enumerate(columns):
            column.readers.append(id(step))
            if getattr(step, "n_features_in_", 0) == len(columns):
                inspect_column(step, index, column)
        if hasattr(step, "vocabulary_"):
            columns[0].vocabulary = sorted({*step.vocabulary_, *columns[0].vocabulary})
            columns[0].keeps_case |= not step.lowercase
        if is_selector(step):
            columns = [columns[index] for index in step.get_support(indices=True)]
        elif kind == "SimpleImputer":
            flags = [Column("") for _ in step.indicator_.features_] if step.add_indicator else []
            columns = [one for one, usual in zip(columns, step.statistics_, strict=True) if not is_missing(usual)]
            columns += flags
        else:
            return []
    return columns


def inspect_branches(transformer: Any, columns: list[Column]) -> list[Column]:
    result: list[Column] = []
    for name, branch, _ in transformer.transformers_:
        place = transformer.output_indices_[name]
        if branch != "drop":
            own = [columns[position] for position in transformer._transformer_to_input_indices[name]]
            result += inspect_steps(steps_of(branch), own) or [Column("") for _ in range(place.start, place.stop)]
    return result


def inspect_column(step: Any, index: int, column: Column) -> None:
    kind = kind_of(step)
    points = next((getattr(step, name) for name in POINTS if hasattr(step, name)), None)
    if hasattr(step, "categories_"):
        known = step.categories_[index].tolist()
        column.categories = list(dict.fromkeys([one for one in known if not is_missing(one)] + column.categories))
        column.keeps_case = True
        if None in known or "" in known:
            column.missing_text = "" if "" in known else None
    elif kind == "SimpleImputer":
        usual, mark = step.statistics_[index], step.missing_values
        if mark is None or (isinstance(mark, str) and not mark):
            column.missing_text = mark
        elif isinstance(mark, str | int | float) and not is_missing(mark):
            column.marks.append(mark)
        if not isinstance(usual, str) and not is_missing(usual):
            column.centre, column.spread = float(usual), abs(float(usual)) / 2 or 1
    elif isinstance(points, numpy.ndarray) and points.size:
        column.centre, column.spread = float(points[:, index].mean()), float(points[:, index].std()) or 1
    elif kind in ("PCA", "IncrementalPCA"):
        column.centre = float(step.mean_[index])
        column.spread = float(numpy.sqrt(step.explained_variance_ @ step.components_[:, index] ** 2)) or 1
    elif kind in ("KBinsDiscretizer", "QuantileTransformer"):
        edges = step.bin_edges_[index] if kind == "KBinsDiscretizer" else step.quantiles_[:, index]
        column.cuts = edges[numpy.isfinite(edges)].tolist()
    elif kind == "GaussianNB":
        column.centre = float(step.theta_[:, index].mean())
        column.spread = float(numpy.sqrt(step.var_[:, index].max())) or 1
    elif kind == "MinMaxScaler":
        column.spread = float(step.data_range_[index]) / 4 or 1
        column.centre = float(step.data_min_[index]) + 2 * column.spread
    elif kind in ("StandardScaler", "RobustScaler", "MaxAbsScaler"):
        centres = getattr(step, "mean_", getattr(step, "center_", None))
        column.centre = 0 if centres is None else float(centres[index])
        column.spread = 1 if step.scale_ is None else float(step.scale_[index])
