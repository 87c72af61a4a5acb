# SPDX-License-Identifier: Apache-2.0
"""Translates the estimators of scikit-learn that are a formula of numbers, in 64 bits."""

import graphlib
import itertools
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numpy
import steps
from columns import dense, kind_of
from graphs import DOUBLE, FLOAT, INT64, Block, Graph

MAX_TIED_SHARE = 0.02
MAX_TRIED_POINTS = 200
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


def of_neighbours(graph: Graph, model: Any, features: Block) -> Scores | None:
    if model.effective_metric_ != "euclidean" or callable(model.weights):
        return None
    points = dense(model._fit_X).astype(float)
    classifies = hasattr(model, "classes_")
    known = numpy.eye(len(model.classes_))[model._y] if classifies else numpy.reshape(model._y, (len(points), -1))
    graph.has_neighbours = True
    order = order_for_ties(model, points, known)
    if order is None:
        graph.depends_on_ties = True
    else:
        points, known = points[order], known[order]
    # The fast formula rounds too much to tell near neighbours apart, so it only finds candidates.
    count = min(len(points), 2 * model.n_neighbors + 8)
    candidates = smallest(graph, squared_distances(graph, features.name, points), count)
    candidates = graph.apply("GatherElements", candidates, smallest(graph, candidates, count), axis=1)
    gaps = graph.apply(
        "Sub", graph.apply("Gather", points, candidates), graph.reshape(features.name, 1, features.width)
    )
    squares = graph.reshape(graph.reduce("SumSquare", gaps, axis=2), count)
    nearest = smallest(graph, squares, model.n_neighbors)
    targets = graph.apply("Gather", known, graph.apply("GatherElements", candidates, nearest, axis=1))
    if model.weights == "distance":
        squares = graph.reshape(graph.apply("GatherElements", squares, nearest, axis=1), model.n_neighbors, 1)
        # A neighbour at no distance outweighs all others.
        distances = graph.apply("Max", graph.apply("Sqrt", squares), 1e-150)
        mean = graph.reduce("Sum", graph.apply("Mul", targets, normalize(graph, graph.apply("Reciprocal", distances))))
    else:
        mean = graph.reduce("Mean", targets)
    mean = graph.reshape(mean, known.shape[1])
    return classify(graph, mean) if classifies else Scores(mean, known.shape[1])


def smallest(graph: Graph, values: str, count: int) -> str:
    return graph.apply("TopK", values, graph.constant([count], numpy.int64), largest=0, output=1)


def order_for_ties(model: Any, points: Any, targets: Any) -> list[int] | None:
    """Of rows at one distance, a node takes the first ones, and scikit-learn those that its search meets first.

    Returns an order in which both agree for the training rows. If ties often matter, it would not hold for other rows.
    """
    tried = slice(None, None, 1 + len(points) // MAX_TRIED_POINTS)
    earlier: dict[int, set[int]] = {index: set() for index in range(len(points))}
    differing = 0
    for point, chosen in zip(points[tried], model.kneighbors(model._fit_X[tried], return_distance=False), strict=True):
        squares = ((points - point) ** 2).sum(axis=1)
        first = numpy.argsort(squares, kind="stable")[: model.n_neighbors]
        tied = numpy.flatnonzero(squares == squares[first[-1]])
        if not numpy.allclose(targets[first].sum(axis=0), targets[chosen].sum(axis=0)):
            differing += 1
            if differing > MAX_TIED_SHARE * len(points[tried]) or not set(first) ^ set(chosen) <= set(tied):
                return None
        if not numpy.allclose(targets[tied], targets[tied[0]]):
            taken = set(tied) & set(chosen)
            for index in set(tied) - taken:
                earlier[index] |= taken
    try:
        return list(graphlib.TopologicalSorter(earlier).static_order() if differing else earlier)
    except graphlib.CycleError:
        return None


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
