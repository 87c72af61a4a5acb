# SPDX-License-Identifier: Apache-2.0
"""Translates a model that predicts, with the steps before it and the models inside it.

scikit-learn computes in 64 bits, and a date such as 20260131 does not fit in 32. skl2onnx computes in 32, so it
translates only the estimators that are not written here or in `formulas`.
"""

from collections import defaultdict
from collections.abc import Callable
from typing import Any

import boosters
import formulas
import numpy
import steps
from columns import kind_of, library_of, members_of, parts_of
from formulas import Scores, both_classes, classify, normalize
from graphs import DOUBLE, FLOAT, INT64, STRING, Block, Graph
from job import UnsupportedError


def translate(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    """`example` is a row of the table that the model answers."""
    before, last = parts_of(model)
    table = steps.transform(graph, before, table)
    if trees := boosters.read(last):
        # XGBoost takes the zeros that a sparse matrix leaves out as missing.
        trees.zero_is_missing |= library_of(last) == "xgboost" and hasattr(run_steps(before, example), "toarray")
        if trees.categories and before:
            raise UnsupportedError("categories of pandas inside a pipeline are not supported")
        if kind_of(last).startswith("HistGradient"):
            trees, table = guard_thresholds(graph, trees, table)
        return of_trees(graph, trees, table)
    example = run_steps(before, example)
    if kind_of(last) in COMBINATIONS:
        return COMBINATIONS[kind_of(last)](graph, last, table, example)
    return formulas.translate(graph, last, graph.join(table, DOUBLE)) or of_skl2onnx(graph, last, table, example)


def run_steps(before: list[Any], example: Any) -> Any:
    for step in before:
        example = step.transform(example.copy())
    return example


def guard_thresholds(graph: Graph, trees: boosters.Trees, table: list[Block]) -> tuple[boosters.Trees, list[Block]]:
    """Thresholds that are quantiles are often values of the training data, so the last bit of a feature matters.

    Compares the value before the inexact steps if possible. Otherwise raises the thresholds by a rounding error.
    """
    if not any(block.is_inexact for block in table):
        return trees, table
    table = [graph.select(table, index) for index in range(trees.features)]
    thresholds = defaultdict(list)
    for mode, feature, value in trees.splits():
        if mode == "BRANCH_LEQ" and table[feature].is_inexact and value < numpy.inf:
            thresholds[feature].append(value)
    moved = {}
    for feature, cuts in thresholds.items():
        block = table[feature]
        others = numpy.add(cuts, 1e-14 * numpy.abs(numpy.nan_to_num(cuts, neginf=0)).max())
        for curve in block.curves:
            others = steps.pull_back(curve, numpy.array(cuts))
            start = graph.join([graph.select([curve.start], curve.column)], DOUBLE).name
            table[feature] = Block(graph.apply("Where", graph.apply("IsNaN", block.name), numpy.nan, start), DOUBLE, 1)
        moved.update({(feature, cut): other for cut, other in zip(cuts, others, strict=True)})
    return trees.with_thresholds(moved), table


def of_trees(graph: Graph, trees: boosters.Trees, table: list[Block]) -> Scores:
    if trees.categories:
        table = [graph.select(table, index) for index in range(trees.features)]
        for index, known in trees.categories.items():
            code = graph.apply("Cast", steps.look_up(graph, table[index], known), to=DOUBLE)
            table[index] = Block(graph.apply("Where", graph.apply("Less", code, 0), numpy.nan, code), DOUBLE, 1)
    sums = trees.sum_leaves(graph, graph.join(table, trees.threshold_type))
    if trees.link == "Softplus":
        values = graph.apply("Log", graph.apply("Add", graph.apply("Exp", sums), 1))
    else:
        values = graph.apply(trees.link, sums)
    if not trees.classifies:
        return Scores(values, trees.targets)
    return classify(graph, both_classes(graph, values) if trees.targets == 1 else values, sums, trees.targets)


def of_skl2onnx(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    outputs = steps.convert_step(graph, model, graph.join(table, FLOAT))
    answer = numpy.asarray(model.predict(example))
    has_numbers = hasattr(model, "predict_proba") or not hasattr(model, "classes_")
    numbers = graph.apply("Cast", outputs[-1], to=DOUBLE) if has_numbers else ""
    if hasattr(model, "classes_"):
        label = Block(graph.reshape(outputs[0], 1), INT64 if answer.dtype.kind in "biuf" else STRING, 1)
        return Scores(choice=steps.look_up(graph, label, model.classes_.tolist()), probabilities=numbers)
    if answer.dtype.kind == "f":
        return Scores(graph.reshape(graph.apply("Cast", outputs[0], to=DOUBLE), answer.size), answer.size)
    return Scores(numbers, choice=outputs[0])


def of_target(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    inner = translate(graph, model.regressor_, table, example)
    restored = steps.restore_target(graph, model.transformer_, Block(inner.values, DOUBLE, inner.width))
    return Scores(restored.name, inner.width)


def of_targets(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    values = [translate(graph, member, table, example).values for member in members_of(model)]
    return Scores(graph.apply("Concat", *values, axis=1), len(values))


def average(graph: Graph, values: list[str], weights: Any = None) -> str:
    if weights is not None:
        values = [graph.apply("Mul", *pair) for pair in zip(values, weights, strict=True)]
    return graph.apply("Div", graph.apply("Sum", *values), len(values) if weights is None else sum(weights))


def of_vote(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    members = [translate(graph, member, table, example) for member in members_of(model)]
    weights = model._weights_not_none
    if kind_of(model) == "VotingRegressor":
        return Scores(average(graph, [member.values for member in members], weights))
    if model.voting == "soft":
        return classify(graph, average(graph, [member.probabilities for member in members], weights))
    places = graph.constant(range(len(model.classes_)), numpy.int64)
    votes = [graph.apply("Cast", graph.apply("Equal", member.choice, places), to=DOUBLE) for member in members]
    return classify(graph, average(graph, votes, weights))


def of_bag(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    count = len(getattr(model, "classes_", []))
    numbers = graph.join(table, DOUBLE).name
    example = example.tocsr() if hasattr(example, "tocsr") else numpy.asarray(example)
    parts = []
    for member, features in zip(model.estimators_, model.estimators_features_, strict=True):
        block = Block(graph.columns(numbers, features), DOUBLE, len(features))
        scores = translate(graph, member, [block], example[:, features])
        if not count:
            parts.append(scores.values)
        elif hasattr(member, "predict_proba"):
            parts.append(graph.apply("Gemm", scores.probabilities, numpy.eye(count)[member.classes_]))
        else:
            parts.append(graph.apply("GatherND", numpy.eye(count)[member.classes_], scores.choice))
    return classify(graph, average(graph, parts)) if count else Scores(average(graph, parts))


def of_adaptive_boosting(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    if getattr(model, "algorithm", "deprecated") != "deprecated":
        # Releases before 1.6 have other formulas.
        return of_skl2onnx(graph, model, table, example)
    count = len(model.classes_)
    points = [[-2], [2]] if count == 2 else (count * numpy.eye(count) - 1) / (count - 1)
    table = [graph.join(table, DOUBLE)]
    votes = [graph.apply("GatherND", points, translate(graph, one, table, example).choice) for one in model.estimators_]
    values = average(graph, votes, model.estimator_weights_[: len(votes)])
    logits = graph.apply("Mul", values, [-0.5, 0.5] if count == 2 else 1 / (count - 1))
    return formulas.decide(graph, values, len(points[0]), graph.apply("Softmax", logits))


def respond(graph: Graph, model: Any, scores: Scores, method: str) -> Block:
    """Returns the result of a model's method. Of two classes, only the second gets a column."""
    if method == "predict_proba":
        count = len(model.classes_)
        if count == 2:
            return Block(graph.columns(scores.probabilities, [1]), DOUBLE, 1)
        return Block(scores.probabilities, DOUBLE, count)
    if method == "predict" and scores.choice:
        return Block(scores.choice, INT64, 1)
    if not scores.values:
        raise UnsupportedError(f"the {method} of a {type(parts_of(model)[1]).__name__} is not supported")
    return Block(scores.values, DOUBLE, scores.width)


def of_stack(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    blocks = [
        respond(graph, member, translate(graph, member, table, example), method)
        for member, method in zip(members_of(model), model.stack_method_, strict=True)
    ]
    features = blocks + table if model.passthrough else blocks
    return translate(graph, model.final_estimator_, features, model.transform(example))


def of_calibration(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    import sklearn

    # Since 1.10, scikit-learn prefers probabilities to the decision function, and calibrates their logits.
    takes_logits = [int(part) for part in sklearn.__version__.split(".")[:2]] >= [1, 10]
    methods = ["predict_proba", "decision_function"] if takes_logits else ["decision_function", "predict_proba"]
    folds = []
    for fold in model.calibrated_classifiers_:
        inner = fold.estimator
        if len(inner.classes_) != len(model.classes_):
            raise UnsupportedError("a fold of its calibration lacks a class")
        method = next(name for name in methods if hasattr(inner, name))
        scores = translate(graph, inner, table, example)
        response = respond(graph, inner, scores, method)
        epsilon = 0.0
        if takes_logits and method == "predict_proba":
            epsilon = float(numpy.finfo(inner.predict_proba(example.copy()).dtype).eps)
        if epsilon and model.method == "sigmoid":
            clipped = graph.apply("Clip", response.name, epsilon, 1 - epsilon)
            odds = graph.apply("Div", clipped, graph.apply("Sub", 1, clipped))
            response = Block(graph.apply("Log", odds), DOUBLE, response.width)
        if model.method == "temperature":
            logits = response.name
            if epsilon:
                logits = graph.apply("Log", graph.apply("Clip", scores.probabilities, epsilon, 1 - epsilon))
            elif method == "predict_proba":
                logits = graph.apply("Log", graph.apply("Add", scores.probabilities, 1e-12))
            elif response.width == 1:
                logits = graph.apply("Mul", logits, [-1, 1])
            folds.append(graph.apply("Softmax", graph.apply("Mul", logits, fold.calibrators[0].beta_)))
            continue
        parts = [calibrate(graph, one, graph.columns(response.name, [i])) for i, one in enumerate(fold.calibrators)]
        if len(parts) == 1:
            folds.append(both_classes(graph, parts[0]))
        else:
            # If all classes get 0, they become equally likely.
            folds.append(normalize(graph, graph.apply("Max", graph.apply("Concat", *parts, axis=1), 1e-300)))
    return classify(graph, average(graph, folds))


def calibrate(graph: Graph, calibrator: Any, score: str) -> str:
    if kind_of(calibrator) != "IsotonicRegression":
        return graph.apply("Sigmoid", graph.apply("Gemm", score, [[-calibrator.a_]], [-calibrator.b_]))
    edges, levels = calibrator.X_thresholds_, calibrator.y_thresholds_
    shares = graph.apply("Div", graph.apply("Sub", score, edges), [*numpy.diff(edges), 1])
    return graph.apply("Gemm", graph.apply("Clip", shares, 0, 1), [[*numpy.diff(levels), 0]], levels[:1], transB=1)


def of_threshold(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    inner = members_of(model)[0]
    scores = translate(graph, inner, table, example)
    by_probability = model.response_method != "decision_function" and hasattr(inner, "predict_proba")
    if kind_of(model) == "TunedThresholdClassifierCV":
        label, threshold = model._curve_scorer._get_pos_label(), model.best_threshold_
    else:
        label, threshold = model.pos_label, 0.5 * by_probability if model.threshold == "auto" else model.threshold
    positive = 1 if label is None else inner.classes_.tolist().index(label)
    if by_probability:
        score = graph.columns(scores.probabilities, [positive])
    else:
        score = graph.apply("Mul", respond(graph, inner, scores, "decision_function").name, 2 * positive - 1)
    if boosters.read(parts_of(inner)[1]):
        # The runtime rounds the sum of trees to 32 bits, and a forest's 0.7 must still reach a threshold of 0.7.
        threshold = min(threshold, float(numpy.float32(threshold)))
    scores.choice = graph.apply(
        "Cast", graph.apply("GreaterOrEqual" if positive else "Less", score, threshold), to=INT64
    )
    return scores


def of_one_against_rest(graph: Graph, model: Any, table: list[Block], example: Any) -> Scores:
    if model.multilabel_:
        raise UnsupportedError("classifiers with several targets are not supported")
    members = [(member, translate(graph, member, table, example)) for member in members_of(model)]

    def gather(method: str) -> str:
        return graph.apply("Concat", *[respond(graph, *member, method).name for member in members], axis=1)

    probabilities = ""
    if hasattr(model, "predict_proba"):
        probabilities = (both_classes if len(members) == 1 else normalize)(graph, gather("predict_proba"))
    if hasattr(model, "decision_function") and members[0][1].values:
        return formulas.decide(graph, gather("decision_function"), len(members), probabilities)
    return classify(graph, probabilities)


COMBINATIONS: dict[str, Callable[[Graph, Any, list[Block], Any], Scores]] = {
    "TransformedTargetRegressor": of_target,
    "MultiOutputRegressor": of_targets,
    "VotingClassifier": of_vote,
    "VotingRegressor": of_vote,
    "AdaBoostClassifier": of_adaptive_boosting,
    "BaggingClassifier": of_bag,
    "BaggingRegressor": of_bag,
    "StackingClassifier": of_stack,
    "StackingRegressor": of_stack,
    "CalibratedClassifierCV": of_calibration,
    "TunedThresholdClassifierCV": of_threshold,
    "FixedThresholdClassifier": of_threshold,
    "OneVsRestClassifier": of_one_against_rest,
}
