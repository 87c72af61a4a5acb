# SPDX-License-Identifier: Apache-2.0
"""Converts models of tables: scikit-learn with its pipelines, XGBoost and LightGBM.

A classifier gets the outputs `label` and `probabilities`, a regressor `prediction`, and a transformer `features`.
"""

import copy
import sys
import warnings
from collections.abc import Callable
from typing import Any

import boosters
import columns
import numpy
import steps
from columns import Column
from graphs import DOUBLE, FLOAT, INT64, STRING, Block, Graph
from job import Job, LackingError, UnsupportedError

CASE_ROWS = [8, 1, 3, 300]
PROBE_ROWS = 2
# If the two likeliest classes are nearer than this, rounding decides the label.
TIE = 1e-4
ROW_SCALES = [0.1, 1, 10, 100]
# Each probe for missing or negative values runs the original.
MAX_PROBED_COLUMNS = 32


def convert_pickle(job: Job) -> None:
    import joblib
    import sklearn.exceptions

    with warnings.catch_warnings():
        if not job.takes_any_version:
            warnings.simplefilter("error", sklearn.exceptions.InconsistentVersionWarning)
        try:
            model = joblib.load(job.source)
        except sklearn.exceptions.InconsistentVersionWarning as other:
            version = other.original_sklearn_version
            raise LackingError(f"scikit-learn {version}, which saved the model", version) from None
        except AttributeError as error:
            raise UnsupportedError(f"it needs Python code that is not in the file: {error}") from None
    for key, entry in model.items() if isinstance(model, dict) else []:
        if hasattr(entry, "predict"):
            raise UnsupportedError(f"it holds a dict; save the entry {key!r} alone, or in a Pipeline with its steps")
    if not any(hasattr(model, method) for method in ("predict", "transform")):
        raise UnsupportedError(f"it holds a {type(model).__name__}, and not a fitted model")
    Conversion(job, model).run()


def convert_xgboost(job: Job) -> None:
    import xgboost

    # From bytes, because the library tells a file's format by its name.
    Conversion(job, xgboost.Booster(model_file=bytearray(job.source.read_bytes()))).run()


def convert_lightgbm(job: Job) -> None:
    import lightgbm

    Conversion(job, lightgbm.Booster(model_str=job.source.read_text(encoding="utf-8"))).run()


def library_of(model: Any) -> str:
    return type(model).__module__.split(".")[0]


class Conversion:
    def __init__(self, job: Job, model: Any) -> None:
        self.job = job
        self.model = model
        self.graph = Graph()
        self.steps = columns.steps_of(model)
        self.last: Any = self.steps.pop() if hasattr(model, "predict") else None
        self.target_step = None
        if self.last is not None and columns.kind_of(self.last) == "TransformedTargetRegressor":
            self.target_step = self.last.transformer_
            *self.steps, self.last = self.steps + columns.steps_of(self.last.regressor_)
        self.steps += encoder_within(self.last)
        self.trees = self.read_trees()
        self.names = self.read_names()
        self.columns = self.inspect_columns()
        self.has_column_inputs = any(column.holds_text for column in self.columns) or (
            bool(self.names) and any(columns.kind_of(step) == "ColumnTransformer" for step in self.steps)
        )
        has_trees = self.trees or type(self.last).__module__.startswith(("sklearn.tree", "sklearn.ensemble"))
        # Rounding a value before it is scaled could move it across a threshold.
        sensitive = steps.JUMPING + ((*steps.SCALERS, "FunctionTransformer", "PowerTransformer") if has_trees else ())
        self.number_type = DOUBLE if steps.has_any(self.steps, sensitive) else FLOAT
        # The function of the original that gives each output.
        self.originals: dict[str, Callable[[Any], Any]] = {}

    def read_trees(self) -> boosters.Trees | None:
        library = library_of(self.last)
        if library == "lightgbm":
            return boosters.read_lightgbm(getattr(self.last, "booster_", self.last))
        if columns.kind_of(self.last).startswith("HistGradient"):
            return boosters.read_histogram_boosting(self.last)
        if library != "xgboost":
            return None
        booster = self.last.get_booster() if hasattr(self.last, "get_booster") else self.last
        best = boosters.best_rounds(booster)
        if best.num_boosted_rounds() < booster.num_boosted_rounds():
            rounds = f"{best.num_boosted_rounds()} of {booster.num_boosted_rounds()}"
            self.job.notes.append(f"early stopping chose the first {rounds} rounds, and only those are used")
        missing = getattr(self.last, "missing", numpy.nan)
        if not columns.is_missing(missing) and missing != 0:
            raise UnsupportedError(f"XGBoost's setting missing={missing} is not supported")
        trees = boosters.read_xgboost(best)
        trees.zero_is_missing = missing == 0
        return trees

    def read_names(self) -> list[str]:
        if self.trees and not self.steps:
            return self.trees.names
        return [str(name) for name in getattr([*self.steps, self.last][0], "feature_names_in_", [])]

    def inspect_columns(self) -> list[Column]:
        first = [*self.steps, self.last][0]
        alone = self.trees if not self.steps else None
        count = alone.features if alone else getattr(first, "n_features_in_", 0)
        found = [Column(name) for name in self.names or [f"x{index}" for index in range(count)] or ["text"]]
        columns.inspect([*self.steps, self.last] if columns.kind_of(self.last) == "GaussianNB" else self.steps, found)
        for index, column in enumerate(found if alone else []):
            column.may_be_missing = True
            column.categories = alone.categories.get(index, []) if alone else []
        if count == 0 and not found[0].vocabulary:
            raise UnsupportedError(f"its {type(first).__name__} does not say which columns it takes; is it fitted?")
        return found

    def run(self) -> None:
        library = library_of(self.last) if self.trees else "sklearn"
        self.job.library = f"{library.replace('sklearn', 'scikit-learn')} {sys.modules[library].__version__}"
        if self.has_column_inputs:
            types = [STRING if column.holds_text else self.number_type for column in self.columns]
            table = [self.graph.add_input(one.name, kind, 1) for one, kind in zip(self.columns, types, strict=True)]
        else:
            table = [self.graph.add_input("X", self.number_type, len(self.columns))]
            self.job.columns = self.names
        table = steps.transform(self.graph, self.steps, table)
        if self.steps:
            self.note_signs()
        if self.trees:
            self.add_trees(self.trees, table)
        elif self.last is not None:
            self.add_estimator(self.graph.join(table, FLOAT))
        else:
            features = self.graph.join(table, FLOAT)
            self.add_output("features", features.name, FLOAT, features.width, self.model.transform)
        if not self.steps:
            self.note_cuts()
        self.note_missing_values()
        inputs = self.graph.save(self.job.onnx_file)
        for rows in CASE_ROWS:
            self.record(rows, inputs)

    def add_output(
        self, name: str, value: str, element: int, width: int | None, original: Callable[[Any], Any]
    ) -> None:
        def answer(rows: Any) -> Any:
            result = original(rows)
            array = numpy.asarray(result.toarray() if hasattr(result, "toarray") else result)
            array = array.astype({FLOAT: numpy.float32, INT64: numpy.int64, STRING: object}[element])
            return array.reshape(-1) if width is None else array.reshape(-1, width)

        self.originals[self.graph.add_output(name, value, element, width)] = answer

    def add_prediction(self, block: Block) -> None:
        if self.target_step is not None:
            block = steps.restore_target(self.graph, self.target_step, self.graph.join([block], DOUBLE))
        self.add_output("prediction", self.graph.join([block], FLOAT).name, FLOAT, block.width, self.predict)

    def add_trees(self, trees: boosters.Trees, table: list[Block]) -> None:
        graph = self.graph
        if trees.categories and self.steps:
            raise UnsupportedError("categories of pandas inside a pipeline are not supported")
        if trees.categories:
            table = [graph.select(table, index) for index in range(trees.features)]
            table = [trees.encode(graph, i, one) if i in trees.categories else one for i, one in enumerate(table)]
        if self.steps and library_of(self.last) == "xgboost":
            # XGBoost takes the zeros that a sparse matrix leaves out as missing.
            rows = self.to_original(self.draw(PROBE_ROWS))
            for step in self.steps:
                rows = step.transform(rows)
            trees.zero_is_missing |= hasattr(rows, "toarray")
        scores = trees.predict(graph, graph.join(table, trees.threshold_type if self.number_type == DOUBLE else FLOAT))
        if not trees.classifies:
            self.add_prediction(Block(scores, FLOAT, trees.targets))
            return
        if trees.targets == 1:
            scores = graph.apply("Concat", graph.apply("Sub", graph.constant(1, numpy.float32), scores), scores, axis=1)
        count = max(2, trees.targets)
        classes = numpy.asarray(getattr(self.last, "classes_", range(count)))
        element = label_type(classes)
        labels = graph.constant(classes, {STRING: object, INT64: numpy.int64, FLOAT: numpy.float32}[element])
        best = graph.apply("Gather", labels, graph.apply("ArgMax", scores, axis=1, keepdims=0))
        if hasattr(self.model, "predict_proba"):
            self.add_output("label", best, element, None, self.model.predict)
            self.add_output("probabilities", scores, FLOAT, count, self.model.predict_proba)
        else:
            self.add_output("label", best, element, None, lambda rows: self.predict_classes(rows).argmax(1))
            self.add_output("probabilities", scores, FLOAT, count, self.predict_classes)

    def predict(self, rows: Any, margin: bool = False) -> Any:
        if library_of(self.model) != "xgboost" or hasattr(self.model, "get_booster"):
            return self.model.predict(rows)
        rounds = (0, int(self.model.attr("best_iteration") or -1) + 1)
        return self.model.inplace_predict(rows, iteration_range=rounds, predict_type="margin" if margin else "value")

    def predict_classes(self, rows: Any) -> Any:
        """Returns the probabilities that a bare booster gives."""
        scores = self.predict(rows)
        if scores.ndim == 2:
            return scores
        if self.trees and self.trees.targets == 1:
            return numpy.stack([1 - scores, scores], axis=1)
        # The objective multi:softmax predicts only the class.
        powers = numpy.exp(self.predict(rows, margin=True).astype(float))
        return powers / powers.sum(axis=1, keepdims=True)

    def add_estimator(self, features: Block) -> None:
        classes = getattr(self.last, "classes_", None)
        if isinstance(classes, list):
            raise UnsupportedError("classifiers with several targets are not supported")
        outputs = steps.convert_step(self.graph, self.last, features)
        example = numpy.asarray(self.model.predict(self.to_original(self.draw(PROBE_ROWS))))
        if classes is None and example.dtype.kind == "f":
            self.add_prediction(Block(outputs[0], FLOAT, example.size // PROBE_ROWS))
            return
        # Without classes, the label is a cluster, or tells outliers from other rows.
        self.add_output(
            "label", outputs[0], STRING if label_type(example) == STRING else INT64, None, self.model.predict
        )
        if classes is not None and hasattr(self.model, "predict_proba"):
            self.add_output("probabilities", outputs[1], FLOAT, len(classes), self.model.predict_proba)
        elif columns.kind_of(self.last) in ("IsolationForest", "OneClassSVM"):
            self.add_output("scores", outputs[1], FLOAT, 1, self.model.decision_function)

    def note_cuts(self) -> None:
        for node in self.graph.nodes:
            if node.op_type.startswith("TreeEnsemble") and columns.kind_of(self.last) != "IsolationForest":
                lists = {attribute.name: attribute for attribute in node.attribute}
                splits = lists["nodes_modes"].strings, lists["nodes_featureids"].ints, lists["nodes_values"].floats
                for mode, feature, value in zip(*splits, strict=True):
                    if mode == b"BRANCH_EQ" and not (self.trees and feature in self.trees.categories):
                        self.columns[feature].categories.append(value)
                    elif mode != b"LEAF" and abs(value) < 1e30:
                        self.columns[feature].cuts.append(value)

    def note_signs(self) -> None:
        """Keeps a column's trial values positive if the original refuses others, as it does after a logarithm."""
        if self.takes_trial_rows():
            return
        for column in self.columns:
            column.is_positive = column.centre is None or column.centre >= 0
        for column in self.columns[:MAX_PROBED_COLUMNS]:
            column.is_positive = False
            column.is_positive = not self.takes_trial_rows()

    def takes_trial_rows(self) -> bool:
        original = self.model.transform if self.last is None else self.predict
        try:
            for rows in (PROBE_ROWS, *CASE_ROWS):
                original(self.to_original(self.draw(rows)))
        except ValueError:
            return False
        return True

    def note_missing_values(self) -> None:
        """Asks the original which numbers may be missing, so that the check tries that too."""
        unsure = [index for index, one in enumerate(self.columns) if not (is_exact(one) or one.may_be_missing)]
        if unsure and not self.takes_missing(unsure):
            unsure = [index for index in unsure[:MAX_PROBED_COLUMNS] if self.takes_missing([index])]
        for index in unsure:
            self.columns[index].may_be_missing = True

    def takes_missing(self, indexes: list[int]) -> bool:
        values = self.draw(PROBE_ROWS)
        for index in indexes:
            values[index][0] = numpy.nan
        try:
            answers = [original(self.to_original(values)) for original in self.originals.values()]
        except ValueError:
            return False
        return not any(answer.dtype.kind == "f" and numpy.isnan(answer).any() for answer in answers)

    def draw(self, rows: int) -> list[Any]:
        """Returns the values of each column, as exactly as the model's inputs hold them."""
        random = numpy.random.default_rng(rows)
        scales = random.choice(ROW_SCALES, rows)
        drawn = [column.draw(random, scales) for column in self.columns]
        return [
            values.astype(numpy.float32) if self.number_type == FLOAT and not is_exact(column) else values
            for column, values in zip(self.columns, drawn, strict=True)
        ]

    def to_original(self, values: list[Any]) -> Any:
        # A 32-bit input stands for its shortest decimal, which is what a client has written.
        values = [one if one.dtype == object else one.astype(str).astype(float) for one in values]
        if not self.names and self.columns[0].name == "text":
            return values[0]
        if not self.names:
            return numpy.stack(values, axis=1)
        import pandas

        frame = pandas.DataFrame(dict(zip(self.names, values, strict=True)))
        for feature, known in (self.trees.categories if self.trees else {}).items():
            frame[self.names[feature]] = pandas.Categorical(values[feature], known)
        return frame

    def record(self, rows: int, inputs: list[str]) -> None:
        values = self.draw(rows)
        outputs = {name: original(self.to_original(values)) for name, original in self.originals.items()}
        kept = numpy.ones(rows, bool)
        if "probabilities" in outputs:
            ranked = numpy.sort(outputs["probabilities"], axis=1)
            kept = ~(ranked[:, -1] - ranked[:, -2] < TIE)
        number = numpy.float32 if self.number_type == FLOAT else numpy.float64
        tensors = {}
        for column, drawn in zip(self.columns, values, strict=True):
            if column.holds_text:
                tensors[column.name] = numpy.array([["" if columns.is_missing(one) else one] for one in drawn], object)
            else:
                tensors[column.name] = drawn.astype(number)[:, None]
        if not self.has_column_inputs:
            tensors = {"X": numpy.concatenate(list(tensors.values()), axis=1)}
        if kept.any():
            answers = {name: output[kept] for name, output in outputs.items()}
            self.job.add_case({name: tensors[name][kept] for name in inputs}, answers)


def encoder_within(estimator: Any) -> list[Any]:
    """Returns the step with which histogram-based boosting numbers its categories, if it has any."""
    if getattr(estimator, "_preprocessor", None) is None or not columns.kind_of(estimator).startswith("HistGradient"):
        return []
    step = copy.copy(estimator._preprocessor)
    # The branch of the other columns only checks them.
    step.transformers_ = [
        (name, "passthrough" if name == "numerical" else branch, mask) for name, branch, mask in step.transformers_
    ]
    return [step]


def is_exact(column: Column) -> bool:
    """The original finds a category only by its exact value."""
    return column.holds_text or bool(column.categories)


def label_type(labels: Any) -> int:
    return {"b": INT64, "i": INT64, "u": INT64, "f": FLOAT}.get(labels.dtype.kind, STRING)
