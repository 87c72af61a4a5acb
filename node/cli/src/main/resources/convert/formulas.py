# SPDX-License-Identifier: Apache-2.0
"""Translates the estimators of scikit-learn that are a formula of numbers, in 64 bits."""

import itertools
import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numpy
import steps
from columns import dense, kind_of
from graphs import DOUBLE, FLOAT, INT64, Block, Graph
from job import UnsupportedError

# The power of the differences that each metric of neighbours sums. The cosine's rows are scaled to length 1 first.
POWERS = {"chebyshev": math.inf, "infinity": math.inf} | dict.fromkeys(["manhattan", "cityblock", "l1"], 1)
POWERS |= dict.fromkeys(["euclidean", "l2", "sqeuclidean", "cosine"], 2)
ACTIVATIONS = {"logistic": "Sigmoid"} | {name.lower(): name for name in ("Identity", "Relu", "Tanh", "Softmax", "Exp")}


@dataclass
class Scores:
    """The values of the graph that hold a model's results. One that the model lacks is empty."""

    # The prediction or the decision function, [rows, width].
    values: str = ""
    width: int = 1
    # The position of the class, or else the label itself, [rows, 1].
    choice: str = ""
    probabilities: str = ""


def translate(graph: Graph, model: Any, features: Block) -> Scores | None:
    """Returns None if the estimator, or one of its settings, has no formula here."""
    kind = kind_of(model)
    is_linear = type(model).__module__.startswith("sklearn.linear_model") or kind.startswith("Linear")
    if is_linear and hasattr(model, "intercept_"):
        return of_linear(graph, model, features)
    return FORMULAS[kind](graph, model, features) if kind in FORMULAS else None


def both_classes(graph: Graph, second: str) -> str:
    return graph.apply("Concat", graph.apply("Sub", 1, second), second, axis=1)


def normalize(graph: Graph, weights: str) -> str:
    return graph.apply("Div", weights, graph.reduce("Sum", weights))


def classify(graph: Graph, probabilities: str, values: str = "", width: int = 1) -> Scores:
    return Scores(values, width, graph.apply("ArgMax", probabilities, axis=1), probabilities)


def decide(graph: Graph, values: str, width: int, probabilities: str = "") -> Scores:
    """Chooses the class by the decision function."""
    if width == 1:
        return Scores(values, 1, graph.apply("Cast", graph.apply("Greater", values, 0), to=INT64), probabilities)
    return Scores(values, width, graph.apply("ArgMax", values, axis=1), probabilities)


def of_linear(graph: Graph, model: Any, features: Block) -> Scores:
    weights = numpy.atleast_2d(dense(model.coef_))
    width = len(weights)
    values = graph.apply("Gemm", features.name, weights.T, numpy.broadcast_to(model.intercept_, width))
    if not hasattr(model, "classes_"):
        has_log_link = hasattr(model, "_base_loss") and kind_of(model._base_loss.link) == "LogLink"
        return Scores(graph.apply("Exp", values) if has_log_link else values, width)
    if not hasattr(model, "predict_proba"):
        return decide(graph, values, width)
    # Releases before 1.8 choose between one formula for all classes and one for each.
    scheme = getattr(model, "multi_class", "")
    for_each = scheme == "ovr" or getattr(model, "solver", "liblinear") == "liblinear"
    if scheme == "multinomial" or (width > 1 and not for_each):
        logits = graph.apply("Mul", values, [-1, 1]) if width == 1 else values
        return decide(graph, values, width, graph.apply("Softmax", logits))
    if getattr(model, "loss", "") == "modified_huber":
        shares = graph.apply("Div", graph.apply("Add", graph.apply("Clip", values, -1, 1), 1), 2)
    else:
        shares = graph.apply("Reciprocal", graph.apply("Add", graph.apply("Exp", graph.apply("Neg", values)), 1))
    if width == 1:
        return decide(graph, values, 1, both_classes(graph, shares))
    are_zero = graph.apply("Equal", graph.reduce("Sum", shares), 0)
    return decide(graph, values, width, normalize(graph, graph.apply("Where", are_zero, 1, shares)))


def of_perceptrons(graph: Graph, model: Any, features: Block) -> Scores:
    values = features.name
    activations = [model.activation] * (len(model.coefs_) - 1) + [model.out_activation_]
    for weights, bias, activation in zip(model.coefs_, model.intercepts_, activations, strict=True):
        values = graph.apply(ACTIVATIONS[activation], graph.apply("Gemm", values, weights, bias))
    if not hasattr(model, "classes_"):
        return Scores(values, model.n_outputs_)
    return classify(graph, both_classes(graph, values) if model.n_outputs_ == 1 else values)


def of_gaussians(graph: Graph, model: Any, features: Block) -> Scores:
    logs = []
    for mean, variance, prior in zip(model.theta_, model.var_, model.class_prior_, strict=True):
        gap = graph.apply("Sub", features.name, mean)
        constant = numpy.log(prior) - numpy.log(2 * numpy.pi * variance).sum() / 2
        logs.append(graph.apply("Gemm", graph.apply("Mul", gap, gap), -0.5 / variance[:, None], [constant]))
    return classify(graph, graph.apply("Softmax", graph.apply("Concat", *logs, axis=1)))


def of_counts(graph: Graph, model: Any, features: Block) -> Scores:
    values, weights, bias = features.name, model.feature_log_prob_, model.class_log_prior_
    if kind_of(model) == "ComplementNB":
        bias = numpy.zeros_like(bias)
    elif kind_of(model) == "BernoulliNB":
        absent = numpy.log1p(-numpy.exp(weights))
        weights, bias = weights - absent, bias + absent.sum(axis=1)
        if model.binarize is not None:
            values = graph.apply("Cast", graph.apply("Greater", values, model.binarize), to=DOUBLE)
    return classify(graph, graph.apply("Softmax", graph.apply("Gemm", values, weights.T, bias)))


def squared_distances(graph: Graph, values: str, points: Any) -> str:
    """Moves the origin to the points first, so that the squares of large numbers do not swallow their differences."""
    centre = numpy.median(points, axis=0)
    values, points = graph.apply("Sub", values, centre), points - centre
    mixed = graph.apply("Gemm", values, -2 * points.T, (points**2).sum(axis=1))
    return graph.apply("Add", mixed, graph.reduce("SumSquare", values))


def of_centres(graph: Graph, model: Any, features: Block) -> Scores:
    distances = squared_distances(graph, features.name, model.cluster_centers_)
    return Scores(choice=graph.apply("ArgMax", graph.apply("Neg", distances), axis=1))


@dataclass
class Search:
    """The search for neighbours. Its distances are sums of powers, without the root."""

    rows: str
    points: Any
    power: float
    # The distance of every point, [rows, points]. For the power 2 it is rounded more than `distances`.
    everywhere: str
    # The positions of the nearest points in rising order, and their distances, [rows, candidates].
    places: str
    distances: str


def of_neighbours(graph: Graph, model: Any, features: Block) -> Scores:
    """Of points at one distance, scikit-learn takes those that its search meets first. Nodes refuse such a row."""
    metric, options, count = model.effective_metric_, model.effective_metric_params_, model.n_neighbors
    power = options.get("p") if metric == "minkowski" and options.get("w") is None else POWERS.get(metric)
    if power is None or callable(model.weights):
        raise UnsupportedError(f"neighbours with weights of your own, or by the metric {metric}, are not supported")
    points, rows = dense(model._fit_X).astype(float), features.name
    if metric == "cosine":
        rows, points = on_unit_sphere(graph, rows, points)
    classifies = hasattr(model, "classes_")
    known = numpy.eye(len(model.classes_))[model._y] if classifies else numpy.reshape(model._y, (len(points), -1))
    search = find_nearest(graph, rows, points, power, min(len(points), 2 * count + 8))
    targets = graph.apply("Gather", known, graph.columns(search.places, range(count)))
    if model.weights == "distance":
        distances = graph.columns(search.distances, range(count))
        if metric not in ("cosine", "sqeuclidean") and power != math.inf:
            distances = graph.apply("Pow", distances, 1 / power)
        # A neighbour at no distance outweighs all others.
        weights = normalize(graph, graph.apply("Reciprocal", graph.apply("Max", distances, 1e-150)))
        mean = graph.reduce("Sum", graph.apply("Mul", targets, graph.reshape(weights, count, 1)))
    else:
        mean = graph.reduce("Mean", targets)
    mean = graph.reshape(mean, known.shape[1])
    if len(points) > count:
        mean = graph.refuse_ties(mean, find_ties(graph, model, search, known))
    if classifies and model.weights == "distance" and known.shape[1] > 1:
        # If two classes weigh the same, the order of additions decides.
        best = graph.apply("GatherElements", mean, smallest(graph, graph.apply("Neg", mean), 2), axis=1)
        mean = graph.refuse_ties(mean, graph.apply("Less", graph.apply("Gemm", best, [[1], [-1]]), 1e-12))
    return classify(graph, mean) if classifies else Scores(mean, known.shape[1])


def on_unit_sphere(graph: Graph, rows: str, points: Any) -> tuple[str, Any]:
    """Scales to length 1. Zeros have the cosine 0 with everything, so they point along an axis of their own."""
    lengths = numpy.linalg.norm(points, axis=1, keepdims=True)
    points = numpy.hstack([points / numpy.maximum(lengths, 1e-300), lengths == 0, 0 * lengths])
    length = graph.apply("Sqrt", graph.reduce("SumSquare", rows))
    scaled = graph.apply("Div", rows, graph.apply("Max", length, 1e-300))
    is_zero = graph.apply("Cast", graph.apply("Equal", length, 0), to=DOUBLE)
    return graph.apply("Concat", scaled, graph.apply("Mul", is_zero, [0, 1]), axis=1), points


def find_nearest(graph: Graph, rows: str, points: Any, power: float, count: int) -> Search:
    if power != 2:
        everywhere = ""
        for index, column in enumerate(points.T):
            gaps = graph.apply("Abs", graph.apply("Sub", graph.columns(rows, [index]), column))
            gaps = gaps if power in (1, math.inf) else graph.apply("Pow", gaps, power)
            everywhere = graph.apply("Max" if power == math.inf else "Add", everywhere, gaps) if index else gaps
        places = smallest(graph, everywhere, count)
        distances = graph.apply("GatherElements", everywhere, places, axis=1)
        return Search(rows, points, power, everywhere, places, distances)
    # The fast formula rounds too much to tell near neighbours apart, so it only finds candidates.
    everywhere = squared_distances(graph, rows, points)
    candidates = smallest(graph, everywhere, count)
    gaps = graph.apply("Sub", graph.apply("Gather", points, candidates), graph.reshape(rows, 1, points.shape[1]))
    squares = graph.reshape(graph.reduce("SumSquare", gaps, axis=2), count)
    order = smallest(graph, squares, count)
    places, distances = (graph.apply("GatherElements", values, order, axis=1) for values in (candidates, squares))
    return Search(rows, points, power, everywhere, places, distances)


def smallest(graph: Graph, values: str, count: int) -> str:
    return graph.apply("TopK", values, graph.constant([count], numpy.int64), largest=0, output=1)


def find_ties(graph: Graph, model: Any, search: Search, known: Any) -> str:
    """Tells for each row whether the last neighbour and the next point are equally near, among unequal targets."""
    last, following = (graph.columns(search.distances, [model.n_neighbors - 1 + step]) for step in (0, 1))
    margin = rounding_of(graph, model, search, last)
    # An overflow gives NaN, which must count as a tie.
    are_tied = graph.apply("Not", graph.apply("Greater", graph.apply("Sub", following, last), margin))
    if model.weights == "distance":
        has_twin = graph.apply("Equal", graph.columns(search.distances, [0]), 0)
        is_outweighed = graph.apply("And", has_twin, graph.apply("Greater", last, margin))
        are_tied = graph.apply("And", are_tied, graph.apply("Not", is_outweighed))
    if search.power == 2:
        offsets = graph.reduce("SumSquare", graph.apply("Sub", search.rows, numpy.median(search.points, axis=0)))
        error = 4 * (8 + search.points.shape[1]) * numpy.finfo(float).eps
        margin = graph.apply("Add", margin, graph.apply("Mul", graph.apply("Add", offsets, last), error))
    are_apart = graph.apply("Greater", graph.apply("Abs", graph.apply("Sub", search.everywhere, last)), margin)
    codes = graph.constant(numpy.unique(known, axis=0, return_inverse=True)[1].ravel(), numpy.int64)
    are_alike = graph.apply(
        "Equal", codes, graph.apply("Gather", codes, graph.columns(search.places, [model.n_neighbors - 1]))
    )
    are_harmless = graph.apply("Cast", graph.apply("Or", are_apart, are_alike), to=FLOAT)
    return graph.apply("And", are_tied, graph.apply("Less", graph.reduce("Min", are_harmless), graph.constant(1, "f4")))


def rounding_of(graph: Graph, model: Any, search: Search, distance: str) -> str:
    """Bounds the error of a distance in scikit-learn and here, which grows with the size of the row's numbers."""
    is_narrow = graph.rounding_steps or (model._fit_method == "brute" and model._fit_X.dtype == numpy.float32)
    error = (8 + math.sqrt(search.points.shape[1])) * float(numpy.finfo(numpy.float32 if is_narrow else float).eps)
    size = graph.reduce("L1", search.rows)
    if search.power == 2 and model._fit_method == "brute":
        # This search subtracts squares of the numbers themselves.
        scale = graph.reduce("SumSquare", search.rows)
    elif search.power in (1, math.inf):
        scale = size
    else:
        scale = graph.apply("Mul", graph.apply("Pow", distance, 1 - 1 / search.power), size)
    return graph.apply("Mul", graph.apply("Add", scale, distance), error)


def of_support_vectors(graph: Graph, model: Any, features: Block) -> Scores | None:
    if model.kernel not in ("linear", "rbf", "poly", "sigmoid"):
        return None
    vectors = dense(model.support_vectors_)
    if model.kernel == "linear":
        kernel = graph.apply("Gemm", features.name, vectors.T)
    elif model.kernel == "rbf":
        kernel = graph.apply("Exp", graph.apply("Mul", squared_distances(graph, features.name, vectors), -model._gamma))
    else:
        kernel = graph.apply("Gemm", features.name, model._gamma * vectors.T, [model.coef0])
        kernel = graph.apply("Pow", kernel, model.degree) if model.kernel == "poly" else graph.apply("Tanh", kernel)
    if len(getattr(model, "classes_", [])) > 2:
        scores = vote_in_pairs(graph, model, kernel)
    else:
        values = graph.apply("Gemm", kernel, dense(model.dual_coef_).T, model.intercept_)
        scores = Scores(values) if kind_of(model).endswith("SVR") else decide(graph, values, 1)
    if kind_of(model) == "OneClassSVM":
        scores.choice = graph.apply("Gather", graph.constant([-1, 1], numpy.int64), scores.choice)
    if hasattr(model, "predict_proba"):
        # libsvm finds probabilities by an iteration, which only the runtime's own operator repeats.
        outputs = steps.convert_step(graph, model, graph.join([features], FLOAT))
        scores.probabilities = graph.apply("Cast", outputs[1], to=DOUBLE)
    return scores


def vote_in_pairs(graph: Graph, model: Any, kernel: str) -> Scores:
    count = len(model.classes_)
    owners, duals = numpy.repeat(range(count), model.n_support_), dense(model.dual_coef_)
    pairs = list(itertools.combinations(range(count), 2))
    weights = [duals[other - 1] * (owners == one) + duals[one] * (owners == other) for one, other in pairs]
    margins = graph.apply("Gemm", kernel, numpy.transpose(weights), model.intercept_)
    firsts, seconds = numpy.eye(count)[numpy.transpose(pairs)]
    wins = graph.apply("Cast", graph.apply("Greater", margins, 0), to=DOUBLE)
    votes = graph.apply("Gemm", wins, firsts - seconds, seconds.sum(axis=0))
    if model.decision_function_shape == "ovo":
        return Scores(margins, len(pairs), graph.apply("ArgMax", votes, axis=1))
    # The sum of a class's margins adds less than a third of a vote.
    sums = graph.apply("Gemm", margins, firsts - seconds)
    size = graph.apply("Mul", graph.apply("Add", graph.apply("Abs", sums), 1), 3)
    values = graph.apply("Add", votes, graph.apply("Div", sums, size))
    return Scores(values, count, graph.apply("ArgMax", values if model.break_ties else votes, axis=1))


FORMULAS: dict[str, Callable[[Graph, Any, Block], Scores | None]] = {
    "GaussianNB": of_gaussians,
    **dict.fromkeys(["MLPClassifier", "MLPRegressor"], of_perceptrons),
    **dict.fromkeys(["MultinomialNB", "ComplementNB", "BernoulliNB"], of_counts),
    **dict.fromkeys(["KMeans", "MiniBatchKMeans"], of_centres),
    **dict.fromkeys(["KNeighborsClassifier", "KNeighborsRegressor"], of_neighbours),
    **dict.fromkeys(["SVC", "NuSVC", "SVR", "NuSVR", "OneClassSVM"], of_support_vectors),
}
