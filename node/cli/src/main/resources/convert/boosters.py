# SPDX-License-Identifier: Apache-2.0
"""Translates the trees of XGBoost, LightGBM and scikit-learn to ONNX.

onnxmltools is not used, because release 1.16 fails for XGBoost's named columns and for its booster DART.
"""

import copy
import functools
import json
from collections import defaultdict
from typing import Any

import numpy
from columns import is_missing, kind_of, library_of
from graphs import DOUBLE, FLOAT, Block, Graph
from job import UnsupportedError
from onnx import numpy_helper

# The operator that turns the sum of the leaves into a prediction, by objective.
XGBOOST_LINKS = {
    "binary:logistic": "Sigmoid",
    "reg:logistic": "Sigmoid",
    "multi:softprob": "Softmax",
    "multi:softmax": "Softmax",
    "count:poisson": "Exp",
    "reg:gamma": "Exp",
    "reg:tweedie": "Exp",
    "survival:cox": "Exp",
    "survival:aft": "Exp",
}
LIGHTGBM_LINKS = {
    "binary": "Sigmoid",
    "multiclassova": "Sigmoid",
    "cross_entropy": "Sigmoid",
    "cross_entropy_lambda": "Softplus",
    "multiclass": "Softmax",
    "poisson": "Exp",
    "gamma": "Exp",
    "tweedie": "Exp",
}
FORESTS = ("DecisionTree", "ExtraTree", "RandomForest")


class Trees:
    """The attributes of ONNX's TreeEnsembleRegressor, and the steps around it."""

    def __init__(self, features: int, targets: int) -> None:
        self.features = features
        self.targets = targets
        self.base = [0.0] * targets
        self.link = "Identity"
        self.classifies = False
        self.zero_is_missing = False
        # XGBoost compares numbers of 32 bits. The other libraries compare those of 64.
        self.threshold_type = DOUBLE
        self.names: list[str] = []
        # The values of each categorical feature, in the order of their codes.
        self.categories: dict[int, list[Any]] = {}
        self.attributes: dict[str, list[Any]] = defaultdict(list)
        self._tree = -1
        self._next_node = 0

    def begin_tree(self) -> int:
        self._tree += 1
        self._next_node = 0
        return self.new_node()

    def new_node(self) -> int:
        self._next_node += 1
        return self._next_node - 1

    def add_leaf(self, node: int, weights: dict[int, float]) -> None:
        self._add(node, "LEAF", 0, 0, 0, 0, False)
        for target, weight in weights.items():
            entry = {"treeids": self._tree, "nodeids": node, "ids": target, "weights": float(weight)}
            for key, value in entry.items():
                self.attributes["target_" + key].append(value)

    def add_split(
        self, node: int, mode: str, feature: int, values: list[Any], missing_matches: bool
    ) -> tuple[int, int]:
        """Adds a test that any of the values may pass. Returns the nodes for passing and for failing."""
        passed = self.new_node()
        for value in values:
            failed = self.new_node()
            self._add(node, mode, feature, value, passed, failed, missing_matches)
            node = failed
        return passed, node

    def _add(self, node: int, mode: str, feature: int, value: Any, passed: int, failed: int, missing: bool) -> None:
        entry = {
            "treeids": self._tree,
            "nodeids": node,
            "modes": mode,
            "featureids": feature,
            "values": float(value),
            "truenodeids": passed,
            "falsenodeids": failed,
            "missing_value_tracks_true": int(missing),
        }
        for key, element in entry.items():
            self.attributes["nodes_" + key].append(element)

    def splits(self) -> set[tuple[str, int, float]]:
        """Returns the mode, feature and value of each test."""
        nodes = zip(*(self.attributes["nodes_" + key] for key in ("modes", "featureids", "values")), strict=True)
        return {node for node in nodes if node[0] != "LEAF"}

    def with_thresholds(self, moved: dict[tuple[int, float], float]) -> "Trees":
        """Returns a copy with other thresholds, given by feature and present threshold."""
        nodes = zip(self.attributes["nodes_featureids"], self.attributes["nodes_values"], strict=True)
        other = copy.copy(self)
        other.attributes = self.attributes | {"nodes_values": [moved.get(node, node[1]) for node in nodes]}
        return other

    def sum_leaves(self, graph: Graph, features: Block) -> str:
        """Adds the trees to a graph, and returns their sums, [rows, targets]."""
        values = features.name
        if self.zero_is_missing:
            number = float if features.type == DOUBLE else numpy.float32
            zero = graph.apply("Equal", values, graph.constant(0, number))
            values = graph.apply("Where", zero, graph.constant(numpy.nan, number), values)
        attributes: dict[str, Any] = {**self.attributes, "base_values": self.base}
        for key in ("nodes_values", "target_weights", "base_values") if features.type == DOUBLE else ():
            attributes[key + "_as_tensor"] = numpy_helper.from_array(numpy.array(attributes.pop(key), float))
        sums = graph.apply("TreeEnsembleRegressor", values, domain="ai.onnx.ml", n_targets=self.targets, **attributes)
        return graph.apply("Cast", sums, to=DOUBLE)


@functools.lru_cache(maxsize=8)
def read(model: Any) -> Trees | None:
    """Returns None if the model is not one of trees."""
    kind = kind_of(model)
    if library_of(model) == "lightgbm":
        return read_lightgbm(getattr(model, "booster_", model))
    if library_of(model) == "xgboost":
        missing = getattr(model, "missing", numpy.nan)
        if not is_missing(missing) and missing != 0:
            raise UnsupportedError(f"XGBoost's setting missing={missing} is not supported")
        trees = read_xgboost(best_rounds(booster_of(model)))
        trees.zero_is_missing = missing == 0
        return trees
    if kind.startswith("HistGradient"):
        return read_histogram_boosting(model)
    if kind.startswith("GradientBoosting") and model.init in (None, "zero"):
        return read_gradient_boosting(model)
    return read_forest(model) if kind.startswith(FORESTS) else None


def booster_of(model: Any) -> Any:
    return model.get_booster() if hasattr(model, "get_booster") else model


def best_rounds(booster: Any) -> Any:
    """Returns the rounds of an XGBoost model up to the best one of early stopping, as its estimators use them."""
    best = booster.attr("best_iteration")
    return booster if best is None else booster[: int(best) + 1]


def read_xgboost(booster: Any) -> Trees:
    import xgboost

    learner = json.loads(booster.save_raw("json"))["learner"]
    boosting = learner["gradient_booster"]
    if boosting["name"] == "gblinear":
        raise UnsupportedError("XGBoost's linear booster has no trees")
    model = boosting.get("gbtree", boosting)["model"]
    missing = numpy.full((1, booster.num_features()), numpy.nan, numpy.float32)
    margin = booster.predict(xgboost.DMatrix(missing), output_margin=True, validate_features=False).ravel()
    trees = Trees(booster.num_features(), len(margin))
    trees.threshold_type = FLOAT
    objective = learner["objective"]["name"]
    trees.link = XGBOOST_LINKS.get(objective, "Identity")
    trees.classifies = objective.startswith("multi:") or (objective == "binary:logistic" and len(margin) == 1)
    trees.names = list(booster.feature_names or [])
    trees.categories = read_xgboost_categories(model)
    # Releases store the intercept in different ways. It is what the trees leave of the margin for one row.
    base = margin.astype(numpy.float64)
    shares = boosting.get("weight_drop") or model.get("weight_drop") or [1.0] * len(model["trees"])
    for tree, target, share in zip(model["trees"], model["tree_info"], shares, strict=True):
        if int(tree["tree_param"]["size_leaf_vector"]) > 1:
            raise UnsupportedError("trees with several outputs in a leaf (multi_output_tree) are not supported")
        add_xgboost_tree(trees, tree, target, share)
        node = 0
        while tree["left_children"][node] != -1:
            node = tree["left_children" if tree["default_left"][node] else "right_children"][node]
        base[target] -= share * tree["split_conditions"][node]
    trees.base = base.tolist()
    return trees


def read_xgboost_categories(model: dict[str, Any]) -> dict[int, list[Any]]:
    """XGBoost stores the names of categories since release 3.1. Earlier models take their codes."""
    categories = {}
    for feature, column in enumerate(model.get("cats", {}).get("enc", [])):
        values, offsets = column["values"], column.get("offsets")
        if offsets:
            if min(values) < 0 or max(values) > 127:
                raise UnsupportedError("XGBoost cuts the names of categories that are not ASCII; rename them")
            text = bytes(values).decode()
            categories[feature] = [text[start:end] for start, end in zip(offsets, offsets[1:], strict=False)]
        elif values:
            categories[feature] = values
    return categories


def add_xgboost_tree(trees: Trees, tree: dict[str, Any], target: int, share: float) -> None:
    segments = zip(tree["categories_nodes"], tree["categories_segments"], tree["categories_sizes"], strict=True)
    members = {node: tree["categories"][start : start + size] for node, start, size in segments}
    pending = [(0, trees.begin_tree())]
    while pending:
        own, node = pending.pop()
        feature, value, default_left = (tree[key][own] for key in ("split_indices", "split_conditions", "default_left"))
        if tree["left_children"][own] == -1:
            trees.add_leaf(node, {target: share * value})
            continue
        if own in members:
            right, left = trees.add_split(node, "BRANCH_EQ", feature, members[own], not default_left)
        else:
            left, right = trees.add_split(node, "BRANCH_LT", feature, [value], default_left)
        pending += [(tree["left_children"][own], left), (tree["right_children"][own], right)]


def read_lightgbm(booster: Any) -> Trees:
    model = booster.dump_model()
    trees = Trees(model["max_feature_idx"] + 1, model["num_tree_per_iteration"])
    objective, *settings = model.get("objective", "custom").split()
    if "sqrt" in settings:
        raise UnsupportedError("LightGBM's reg_sqrt is not supported")
    trees.link = LIGHTGBM_LINKS.get(objective, "Identity")
    trees.classifies = objective in ("binary", "multiclass", "multiclassova")
    names = model["feature_names"]
    trees.names = [] if names[0] == "Column_0" else names
    trees.categories = read_lightgbm_categories(booster, model)
    share = float(dict(setting.split(":") for setting in settings).get("sigmoid", 1))
    if model["average_output"]:
        share /= len(model["tree_info"]) // trees.targets
    for index, tree in enumerate(model["tree_info"]):
        add_lightgbm_tree(trees, tree["tree_structure"], index % trees.targets, share)
    return trees


def read_lightgbm_categories(booster: Any, model: dict[str, Any]) -> dict[int, list[Any]]:
    """LightGBM lists the categories of pandas' categorical columns, but not which columns these are."""
    lists = model.get("pandas_categorical") or []
    if not lists:
        return {}
    features = booster.params.get("categorical_feature") or booster.params.get("categorical_column") or []
    if len(features) != len(lists) or not all(isinstance(feature, int) for feature in features):
        infos = model["feature_infos"]
        features = [i for i, name in enumerate(model["feature_names"]) if infos.get(name, {}).get("values")]
    if len(features) != len(lists):
        raise UnsupportedError("it does not say which of its columns were categories of pandas")
    return dict(zip(sorted(features), lists, strict=True))


def add_lightgbm_tree(trees: Trees, root: dict[str, Any], target: int, share: float) -> None:
    pending = [(root, trees.begin_tree())]
    while pending:
        own, node = pending.pop()
        if "leaf_const" in own:
            raise UnsupportedError("LightGBM's linear trees are not supported")
        if "leaf_value" in own:
            trees.add_leaf(node, {target: share * own["leaf_value"]})
            continue
        feature, threshold = own["split_feature"], own["threshold"]
        if own["decision_type"] == "==":
            left, right = trees.add_split(node, "BRANCH_EQ", feature, str(threshold).split("||"), False)
        else:
            trees.zero_is_missing |= own["missing_type"] == "Zero"
            if -2e-35 < threshold < 0:
                # LightGBM reads a value on this threshold as 0.
                threshold = numpy.nextafter(threshold, -1)
            # A feature that was never missing in training reads a missing value as 0.
            missing_left = threshold >= 0 if own["missing_type"] == "None" else own["default_left"]
            left, right = trees.add_split(node, "BRANCH_LEQ", feature, [threshold], missing_left)
        pending += [(own["left_child"], left), (own["right_child"], right)]


def read_histogram_boosting(model: Any) -> Trees:
    """skl2onnx leaves out the categories and the link of a Poisson or gamma loss, and rounds thresholds up."""
    trees = Trees(model.n_features_in_, model.n_trees_per_iteration_)
    trees.base = numpy.ravel(model._baseline_prediction).tolist()
    trees.classifies = hasattr(model, "classes_")
    if trees.classifies:
        trees.link = "Sigmoid" if trees.targets == 1 else "Softmax"
    elif model.loss in ("poisson", "gamma"):
        trees.link = "Exp"
    for iteration in model._predictors:
        for target, tree in enumerate(iteration):
            add_histogram_tree(trees, tree, target)
    return trees


def add_histogram_tree(trees: Trees, tree: Any, target: int) -> None:
    pending = [(tree.nodes[0], trees.begin_tree())]
    while pending:
        own, node = pending.pop()
        if own["is_leaf"]:
            trees.add_leaf(node, {target: own["value"]})
            continue
        mode, values = "BRANCH_LEQ", [own["num_threshold"]]
        if own["is_categorical"]:
            bits = tree.raw_left_cat_bitsets[own["bitset_idx"]].astype("<u4").view(numpy.uint8)
            # If only missing values go left, the test is for a code that no category has.
            mode, values = "BRANCH_EQ", numpy.flatnonzero(numpy.unpackbits(bits, bitorder="little")).tolist() or [-1]
        left, right = trees.add_split(node, mode, int(own["feature_idx"]), values, own["missing_go_to_left"])
        pending += [(tree.nodes[own["left"]], left), (tree.nodes[own["right"]], right)]


def read_forest(model: Any) -> Trees:
    classifies = hasattr(model, "classes_")
    trees = Trees(model.n_features_in_, int(model.n_classes_) if classifies else model.n_outputs_)
    trees.classifies = classifies
    members = getattr(model, "estimators_", [model])
    for member in members:
        leaves = member.tree_.value.reshape(-1, trees.targets)
        if classifies:
            leaves = leaves / leaves.sum(axis=1, keepdims=True).clip(1e-300)
        add_plain_tree(trees, member.tree_, leaves / len(members), 0)
    return trees


def read_gradient_boosting(model: Any) -> Trees:
    trees = Trees(model.n_features_in_, model.estimators_.shape[1])
    trees.classifies = hasattr(model, "classes_")
    if trees.classifies:
        trees.link = "Sigmoid" if trees.targets == 1 else "Softmax"
    share = 2 if model.loss == "exponential" else 1
    trees.base = (share * model._raw_predict_init(numpy.zeros((1, trees.features), numpy.float32))[0]).tolist()
    for (_, target), member in numpy.ndenumerate(model.estimators_):
        add_plain_tree(trees, member.tree_, share * model.learning_rate * member.tree_.value[:, 0], target)
    return trees


def add_plain_tree(trees: Trees, tree: Any, leaves: Any, first_target: int) -> None:
    lefts, rights, features = tree.children_left.tolist(), tree.children_right.tolist(), tree.feature.tolist()
    thresholds = before_rounding(tree.threshold)
    missing_left = getattr(tree, "missing_go_to_left", [0] * len(lefts))
    pending = [(0, trees.begin_tree())]
    while pending:
        own, node = pending.pop()
        if lefts[own] < 0:
            weights = {target: weight for target, weight in enumerate(leaves[own].tolist(), first_target) if weight}
            trees.add_leaf(node, weights or {first_target: 0})
            continue
        left, right = trees.add_split(node, "BRANCH_LEQ", features[own], [thresholds[own]], bool(missing_left[own]))
        pending += [(lefts[own], left), (rights[own], right)]


def before_rounding(thresholds: Any) -> Any:
    """scikit-learn's plain trees round a value to 32 bits first. Returns the largest values that then go left."""
    infinity = numpy.float32(numpy.inf)
    below = thresholds.astype(numpy.float32)
    below = numpy.where(below > thresholds, numpy.nextafter(below, -infinity), below)
    middle = (below.astype(float) + numpy.nextafter(below, infinity)) / 2
    return numpy.where(middle.astype(numpy.float32) > below, numpy.nextafter(middle, -numpy.inf), middle)
