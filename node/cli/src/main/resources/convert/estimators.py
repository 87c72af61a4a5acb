# SPDX-License-Identifier: Apache-2.0
"""Converts models of tables: scikit-learn with its pipelines, XGBoost and LightGBM.

A classifier gets the outputs `label` and `probabilities`, a regressor `prediction`, and a transformer `features`.
"""

import bz2
import gzip
import lzma
import re
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import boosters
import columns
import numpy
import predictors
import refusals
import steps
import table_cases
from columns import Column, kind_of, library_of
from formulas import Scores
from graphs import DOUBLE, FLOAT, INT64, STRING, Block, Graph
from job import Job, LackingError, UnsupportedError
from originals import Original

NUMPY_TYPES = {FLOAT: numpy.float32, INT64: numpy.int64, STRING: object}
# Tells a node what the columns take; see TableSchema.java.
SCHEMA_FILE = "rhizome-table.json"
# A job warns of unknown categories in the columns that have at most this many.
MAX_LISTED_TEXTS = 1000


def convert_pickle(job: Job) -> None:
    import joblib
    import sklearn

    release = release_that_saved(job.source)
    if release not in ("", sklearn.__version__) and not job.takes_any_version:
        raise LackingError(f"scikit-learn {release}, which saved the model", release)
    try:
        model = joblib.load(job.source)
    except AttributeError as error:
        raise UnsupportedError(f"it needs Python code that is not in the file: {error}") from None
    for key, entry in model.items() if isinstance(model, dict) else []:
        if hasattr(entry, "predict"):
            raise UnsupportedError(f"it holds a dict; save the entry {key!r} alone, or in a Pipeline with its steps")
    if not any(hasattr(model, method) for method in ("predict", "transform")):
        raise UnsupportedError(f"it holds a {type(model).__name__}, and not a fitted model")
    Conversion(job, model).run()


def release_that_saved(file: Path) -> str:
    """Searches a pickle's bytes, because another release of scikit-learn may fail to load it before it can tell."""
    from joblib.compressor import BinaryZlibFile

    readers: dict[bytes, Any] = {b"x": BinaryZlibFile, b"\x1f": gzip.open, b"B": bz2.open}
    readers |= dict.fromkeys([b"\xfd", b"]"], lzma.open)
    with file.open("rb") as raw:
        reader = readers.get(raw.read(1), open)
    with reader(str(file), "rb") as content:
        window = b""
        while chunk := content.read(1 << 20):
            window = window[-100:] + chunk
            if found := re.search(
                rb"(?s)_sklearn_version.{1,24}?(\d\.\d+(\.\d+|\.post\d|\.dev\d|rc\d)+)[^.\d]", window
            ):
                return found[1].decode()
    return ""


def convert_xgboost(job: Job) -> None:
    import xgboost

    # From bytes, because the library tells a file's format by its name.
    Conversion(job, xgboost.Booster(model_file=bytearray(job.source.read_bytes()))).run()


def convert_lightgbm(job: Job) -> None:
    import lightgbm

    Conversion(job, lightgbm.Booster(model_str=job.source.read_text(encoding="utf-8"))).run()


class Conversion:
    def __init__(self, job: Job, model: Any) -> None:
        self.job = job
        self.model = model
        self.graph = Graph()
        self.last = columns.parts_of(model)[1]
        if isinstance(getattr(self.last, "classes_", None), list):
            raise UnsupportedError("classifiers with several targets are not supported")
        self.parts = columns.all_parts_of(model)
        self.original = self.inspect_original()
        self.columns = self.original.columns
        self.takes_matrix = not any(column.holds_text or column.holds_long_ids for column in self.columns) and not (
            self.original.has_names and any(kind_of(part) == "ColumnTransformer" for part in self.parts)
        )
        self.classes: list[Any] = []
        # The function of the original that gives each output.
        self.answers: dict[str, Callable[[Any], Any]] = {}

    def inspect_original(self) -> Original:
        first = self.parts[0]
        trees = None if kind_of(first) else boosters.read(first)
        names = trees.names if trees else [str(name) for name in getattr(first, "feature_names_in_", [])]
        count = trees.features if trees else getattr(first, "n_features_in_", 0)
        found = [Column(name) for name in names or [f"x{index}" for index in range(count)] or ["text"]]
        columns.inspect(self.model, found, boosters.read)
        if count == 0 and not found[0].vocabulary:
            raise UnsupportedError(f"its {type(first).__name__} does not say which columns it takes; is it fitted?")
        return Original(self.model, found, bool(names))

    def run(self) -> None:
        samples = table_cases.read_samples(self.job.samples, self.original) if self.job.samples else []
        row = refusals.find_answered_row(self.original, samples)
        table = self.add_inputs()
        if self.last is None:
            features = steps.transform(self.graph, columns.steps_of(self.model), table)
            self.add_numbers("features", self.graph.join(features, FLOAT), "transform")
        else:
            self.add_outputs(predictors.translate(self.graph, self.model, table, self.original.table_of([row])))
        self.graph.save(self.job.onnx_file)
        domains = refusals.Probe(self.original, row).find_domains()
        described = [describe(*pair) for pair in zip(self.columns, domains, strict=True)]
        self.job.write_json(SCHEMA_FILE, {"matrix": self.takes_matrix, "columns": described, "classes": self.classes})
        cases = table_cases.Cases(self.job, self.original, self.answers)
        cases.record_trials(row, domains)
        if samples:
            cases.record_samples(samples)
        self.add_notes()

    def add_inputs(self) -> list[Block]:
        if self.takes_matrix:
            self.job.columns = [column.name for column in self.columns if self.original.has_names]
            return [self.graph.add_input("X", DOUBLE, len(self.columns))]
        return [
            self.graph.add_input(one.name, STRING if one.holds_text else INT64 if one.holds_long_ids else DOUBLE, 1)
            for one in self.columns
        ]

    def add_outputs(self, scores: Scores) -> None:
        if not scores.choice:
            self.add_numbers("prediction", Block(scores.values, DOUBLE, scores.width), "predict")
        elif hasattr(self.last, "classes_") or scores.probabilities:
            self.add_classes(scores)
        else:
            # Without classes, the label is a cluster, or tells outliers from other rows.
            self.add_output("label", scores.choice, INT64, None, lambda table: self.original.call("predict", table))
            if kind_of(self.last) in ("IsolationForest", "OneClassSVM"):
                self.add_numbers("scores", Block(scores.values, DOUBLE, 1), "decision_function")

    def add_classes(self, scores: Scores) -> None:
        graph, original = self.graph, self.original
        is_bare = not hasattr(self.last, "classes_")
        classes = numpy.arange(max(2, scores.width)) if is_bare else numpy.asarray(self.last.classes_)
        element = label_type(self.last, classes)
        self.classes = classes.astype(NUMPY_TYPES[element]).tolist()
        label = graph.apply("Gather", graph.constant(classes, NUMPY_TYPES[element]), scores.choice)
        if is_bare:
            self.add_output("label", label, element, None, lambda table: original.probabilities_of(table).argmax(1))
        else:
            self.add_output("label", label, element, None, lambda table: original.call("predict", table))
        if is_bare or hasattr(self.model, "predict_proba"):
            probabilities = graph.apply("Cast", scores.probabilities, to=FLOAT)
            self.add_output("probabilities", probabilities, FLOAT, len(classes), original.probabilities_of)

    def add_numbers(self, name: str, block: Block, method: str) -> None:
        value = self.graph.join([block], FLOAT).name
        self.add_output(name, value, FLOAT, block.width, lambda table: self.original.call(method, table))

    def add_output(self, name: str, value: str, element: int, width: int | None, call: Callable[[Any], Any]) -> None:
        shape = [-1] if width is None else [-1, width]
        name = self.graph.add_output(name, value, element, width)
        self.answers[name] = lambda table: call(table).astype(NUMPY_TYPES[element]).reshape(shape)

    def add_notes(self) -> None:
        job, last = self.job, self.parts[-1]
        library = library_of(last) if library_of(last) in ("xgboost", "lightgbm") else "sklearn"
        job.library = f"{library.replace('sklearn', 'scikit-learn')} {sys.modules[library].__version__}"
        if library == "xgboost":
            booster = boosters.booster_of(last)
            best, rounds = boosters.best_rounds(booster).num_boosted_rounds(), booster.num_boosted_rounds()
            if best < rounds:
                job.notes.append(f"early stopping chose the first {best} of {rounds} rounds, and only those are used")
        if self.graph.rounding_steps and not job.samples:
            names = ", ".join(sorted(self.graph.rounding_steps))
            job.notes.append(f"nodes compute {names} with 7 digits; check your own rows with --samples")


def describe(column: Column, domain: refusals.Domain) -> dict[str, Any]:
    known = column.categories + column.marks if column.categories else []
    is_listed = not domain.takes_unknown or len(known) <= MAX_LISTED_TEXTS
    return {
        "name": column.name,
        "takesMissing": domain.takes_missing and not column.vocabulary,
        "takesUnknown": domain.takes_unknown,
        "holdsWords": bool(column.vocabulary),
        "foldsCase": bool(column.vocabulary) and not column.keeps_case,
        "lowest": table_cases.as_json(domain.lowest),
        "highest": table_cases.as_json(domain.highest),
        "poles": domain.poles,
        "texts": [str(value) for value in known if column.holds_text and is_listed],
        "ids": known if column.holds_long_ids else [],
        "numbers": [] if column.holds_long_ids else [float(value) for value in known if not isinstance(value, str)],
    }


def label_type(estimator: Any, classes: Any) -> int:
    """Classes such as 1.0 are whole numbers, except for boosters. Clients depend on these types."""
    if classes.dtype.kind == "f" and (not kind_of(estimator) or kind_of(estimator).startswith("HistGradient")):
        return FLOAT
    return INT64 if classes.dtype.kind in "biuf" else STRING
