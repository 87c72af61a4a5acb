# SPDX-License-Identifier: Apache-2.0
"""Translates the steps of a scikit-learn pipeline, one at a time.

The steps here compute in 64 bits, as their originals do. skl2onnx translates the others, in 32.
Encoders take columns of any type, and a missing text is the empty text.
"""

import copy
import dataclasses
import functools
import re
import traceback
from typing import Any

import numpy
from columns import branches_of, is_missing, is_selector, kind_of, steps_of, unseen_after
from graphs import DOUBLE, FLOAT, INT64, OPSETS, STRING, Block, Curve, Graph
from job import UnsupportedError

SCALERS = ("StandardScaler", "RobustScaler", "MaxAbsScaler", "MinMaxScaler")
RISING = (*SCALERS, "FunctionTransformer", "PowerTransformer", "QuantileTransformer")
# Each curve runs its steps 64 times, on all of their columns.
MAX_CURVES = 64
# These round their input to 32 bits in scikit-learn too.
ROUNDING = ("IsolationForest", "AdaBoostClassifier", "AdaBoostRegressor")
# In ONNX Runtime, \b and the classes know only ASCII. A pattern for whole words, as the default is, needs no \b.
WHOLE_WORDS = re.compile(r"\\b(\\w)+(\+|\*|\{\d+,})\\b")
CLASSES = {r"\w": r"\pL\pN_", r"\d": r"\p{Nd}", r"\s": r"\s\pZ\x0b\x1c-\x1f\x85"}


def transform(graph: Graph, steps: list[Any], table: list[Block]) -> list[Block]:
    for step in steps:
        keeps_columns = kind_of(step) in ("ColumnTransformer", "FeatureUnion") or is_selector(step)
        is_inexact = not keeps_columns and (rounds_otherwise(step) or any(block.is_inexact for block in table))
        curves = extend_curves(step, table) if is_inexact else ()
        table = transform_once(graph, step, table)
        if curves:
            table = [graph.join(table, DOUBLE)]
        if is_inexact:
            table = [dataclasses.replace(block, is_inexact=True, curves=curves) for block in table]
    return table


def extend_curves(step: Any, table: list[Block]) -> tuple[Curve, ...]:
    rises = kind_of(step) in RISING and getattr(step, "func", None) is not numpy.abs
    is_narrow = sum(block.width for block in table) <= MAX_CURVES
    if not (rises and is_narrow) or any(block.is_inexact and not block.curves for block in table):
        return ()
    before = [one.curves[i] if one.curves else Curve(one, i, []) for one in table for i in range(one.width)]
    return tuple(Curve(curve.start, curve.column, [*curve.steps, (step, i)]) for i, curve in enumerate(before))


def pull_back(curve: Curve, thresholds: Any) -> Any:
    """Returns the largest values at a curve's start for which the original's steps do not exceed the thresholds."""
    import sklearn

    def number_at(places: Any) -> Any:
        return numpy.copysign(numpy.abs(places).view(float), places)

    # Bisects the bits of the numbers, which have their order.
    high = numpy.full(len(thresholds), 1e300).view(numpy.int64)
    low = -high
    for _ in range(64):
        middle = (low >> 1) + (high >> 1) + (low & high & 1)
        values = number_at(middle)
        for step, column in curve.steps:
            rows = numpy.ones((len(values), getattr(step, "n_features_in_", column + 1)))
            rows[:, column] = values.clip(1e-300) if getattr(step, "method", "") == "box-cox" else values
            with sklearn.config_context(assume_finite=True):
                values = numpy.asarray(getattr(step, "func", step.transform)(rows))[:, column]
        low, high = numpy.where(values > thresholds, [low, middle], [middle, high])
    return number_at(low)


def rounds_otherwise(step: Any) -> bool:
    if kind_of(step) == "FunctionTransformer":
        return step.func not in (numpy.abs, numpy.sqrt)
    return kind_of(step).startswith(
        ("PCA", "IncrementalPCA", "TruncatedSVD", "Normalizer", "Power", "Quantile", "Tfidf")
    )


def transform_once(graph: Graph, step: Any, table: list[Block]) -> list[Block]:
    kind = kind_of(step)
    if getattr(step, "transformer_weights", None):
        raise UnsupportedError(f"the transformer_weights of a {kind} are not supported")
    if kind == "ColumnTransformer":
        parts = [(branch, [graph.select(table, i) for i in positions]) for branch, positions in branches_of(step)]
        return [block for branch, part in parts for block in transform(graph, steps_of(branch), part)]
    if kind == "FeatureUnion":
        branches = [branch for _, branch in step.transformer_list if branch != "drop"]
        return [block for branch in branches for block in transform(graph, steps_of(branch), table)]
    if kind == "SimpleImputer":
        return impute(graph, step, table)
    if kind in SCALERS:
        return [scale(graph, step, graph.join(table, DOUBLE))]
    if kind == "FunctionTransformer":
        return [apply_function(graph, step.func, graph.join(table, DOUBLE))]
    if kind in ("OneHotEncoder", "OrdinalEncoder", "TargetEncoder"):
        return [encode(graph, step, table)]
    if kind == "KBinsDiscretizer":
        return discretize(graph, step, table)
    if is_selector(step):
        return [graph.select(table, int(index)) for index in step.get_support(indices=True)]
    if kind in ("CountVectorizer", "TfidfVectorizer"):
        return [vectorize(graph, step, table[0])]
    if kind == "TfidfTransformer":
        return [weigh_terms(graph, step, graph.join(table, DOUBLE))]
    if kind == "PowerTransformer":
        return [raise_to_powers(graph, step, table)]
    if kind == "KNNImputer":
        raise UnsupportedError("a KNNImputer is not supported")
    if kind == "QuantileTransformer":
        return rank(graph, step, table)
    if any(block.type == STRING for block in table):
        raise UnsupportedError(f"a {type(step).__name__} of texts is not supported")
    if kind in ("PCA", "IncrementalPCA", "TruncatedSVD"):
        return [project(graph, step, graph.join(table, DOUBLE))]
    if kind == "PolynomialFeatures":
        return [multiply(graph, step, graph.join(table, DOUBLE))]
    if kind == "Normalizer":
        return [scale_rows(graph, step.norm, graph.join(table, DOUBLE))]
    if kind == "Binarizer":
        above = graph.apply("Greater", graph.join(table, DOUBLE).name, step.threshold)
        return [Block(graph.apply("Cast", above, to=DOUBLE), DOUBLE, step.n_features_in_)]
    output = convert_step(graph, step, graph.join(table, FLOAT))[0]
    return [Block(output, FLOAT, step.transform(numpy.ones((1, step.n_features_in_))).shape[1])]


def convert_step(graph: Graph, step: Any, numbers: Block) -> list[str]:
    """Adds the graph that skl2onnx makes of a step, and returns its outputs."""
    import skl2onnx
    from skl2onnx.common import data_types, exceptions

    if any(kind_of(part).startswith("KNeighbors") for part in [step, *step.get_params().values()]):
        raise UnsupportedError(f"nodes cannot tell if equally near neighbours decide a {type(step).__name__}'s answer")
    keep_paths_of_missing_values()
    if kind_of(step) not in ROUNDING:
        graph.rounding_steps.add(type(step).__name__)
    inputs = [("x", data_types.FloatTensorType([None, numbers.width]))]
    options = {"zipmap": False} if hasattr(step, "predict_proba") and hasattr(step, "classes_") else None
    try:
        model = skl2onnx.convert_sklearn(step, initial_types=inputs, options=options, target_opset=OPSETS)
    except (exceptions.MissingShapeCalculator, exceptions.MissingConverter, KeyError) as error:
        traceback.print_exc()
        named = re.search(r"<class '([\w.]+)'>", str(error))
        raise UnsupportedError(f"ONNX has no translation of {named[1] if named else type(step).__name__}") from None
    return graph.embed(model, {"x": numbers.name})


@functools.cache
def keep_paths_of_missing_values() -> None:
    """skl2onnx sends every missing value to the right, but a tree has learnt a side for each split."""
    from skl2onnx.common.tree_ensemble import add_tree_to_attribute_pairs
    from skl2onnx.operator_converters import decision_tree, isolation_forest, random_forest

    def add_tree(attributes: Any, classifies: bool, tree: Any, *arguments: Any, **options: Any) -> None:
        add_tree_to_attribute_pairs(attributes, classifies, tree, *arguments, **options)
        if hasattr(tree, "missing_go_to_left"):
            sides = (tree.missing_go_to_left != 0) & (tree.children_left > 0)
            attributes["nodes_missing_value_tracks_true"][-tree.node_count :] = sides.astype(int).tolist()

    for module in (decision_tree, isolation_forest, random_forest):
        module.add_tree_to_attribute_pairs = add_tree


def project(graph: Graph, step: Any, block: Block) -> Block:
    """Keeps the order of the original's operations, so that both round alike."""
    axes = step.components_.T
    value = graph.apply("Gemm", block.name, axes)
    if hasattr(step, "mean_"):
        value = graph.apply("Sub", value, step.mean_[None] @ axes)
    if getattr(step, "whiten", False):
        value = graph.apply("Div", value, numpy.sqrt(step.explained_variance_).clip(numpy.finfo(float).eps))
    return Block(value, DOUBLE, axes.shape[1])


def multiply(graph: Graph, step: Any, block: Block) -> Block:
    """Multiplies the factors of each term. A column of ones fills up the terms of a lower degree."""
    padded = graph.apply("Pad", block.name, graph.constant([0, 0, 0, 1], numpy.int64), 1)
    degree = step.powers_.sum(axis=1).max()
    terms = [numpy.repeat(range(block.width + 1), [*powers, degree - powers.sum()]) for powers in step.powers_]
    factors = [graph.columns(padded, positions) for positions in numpy.transpose(terms)[::-1]]
    return Block(functools.reduce(functools.partial(graph.apply, "Mul"), factors), DOUBLE, len(terms))


def scale_rows(graph: Graph, norm: str, block: Block) -> Block:
    if norm == "l2":
        size = graph.apply("Sqrt", graph.reduce("SumSquare", block.name))
    else:
        size = graph.reduce("Sum" if norm == "l1" else "Max", graph.apply("Abs", block.name))
    divisor = graph.apply("Where", graph.apply("Less", size, 10 * numpy.finfo(float).eps), 1, size)
    return Block(graph.apply("Div", block.name, divisor), DOUBLE, block.width)


def raise_to_powers(graph: Graph, step: Any, table: list[Block]) -> Block:
    zero, one = graph.constant(0, float), graph.constant(1, float)

    def box_cox(value: str, power: float) -> str:
        if abs(power) < 1e-9:
            return graph.apply("Log", value)
        exponent = graph.constant(power, float)
        return graph.apply("Div", graph.apply("Sub", graph.apply("Pow", value, exponent), one), exponent)

    def yeo_johnson(value: str, power: float) -> str:
        size = graph.apply("Add", graph.apply("Abs", value), one)
        negative = graph.apply("Neg", box_cox(size, 2 - power))
        return graph.apply("Where", graph.apply("Less", value, zero), negative, box_cox(size, power))

    function = box_cox if step.method == "box-cox" else yeo_johnson
    blocks = [
        Block(function(graph.join([graph.select(table, index)], DOUBLE).name, power), DOUBLE, 1)
        for index, power in enumerate(step.lambdas_)
    ]
    return scale(graph, step._scaler, graph.join(blocks, DOUBLE)) if step.standardize else graph.join(blocks, DOUBLE)


def rank(graph: Graph, step: Any, table: list[Block]) -> list[Block]:
    """Interpolates between quantiles; skl2onnx takes the nearest one. Equal quantiles share their middle rank."""
    if step.output_distribution != "uniform":
        raise UnsupportedError("only the uniform distribution of a QuantileTransformer is supported")
    zero, half, one = (graph.constant(number, float) for number in (0, 0.5, 1))
    blocks = []
    for index, quantiles in enumerate(step.quantiles_.T):
        value = graph.join([graph.select(table, index)], DOUBLE).name
        gaps = numpy.diff(quantiles)
        # The rank is the mean share of the gaps that lies below the value.
        beyond = graph.apply("Sub", value, graph.constant(quantiles[:-1], float))
        shares = graph.apply("Div", beyond, graph.constant(numpy.maximum(gaps, 1e-300), float))
        shares = graph.apply("Add", shares, graph.apply("Where", graph.constant(gaps == 0, bool), half, zero))
        mean = graph.apply("ReduceMean", graph.apply("Clip", shares, zero, one), graph.constant([1], numpy.int64))
        for end, limit in ((quantiles[-1], one), (quantiles[0], zero)):
            mean = graph.apply("Where", graph.apply("Equal", value, graph.constant(end, float)), limit, mean)
        blocks.append(Block(graph.apply("Where", graph.apply("IsNaN", value), value, mean), DOUBLE, 1))
    return blocks


def discretize(graph: Graph, step: Any, table: list[Block]) -> list[Block]:
    """A value's bin is the number of inner edges that it reaches."""
    blocks = []
    for index, edges in enumerate(step.bin_edges_):
        value = graph.join([graph.select(table, index)], DOUBLE).name
        reached = graph.apply("GreaterOrEqual", value, graph.constant([*edges[1:-1], numpy.inf], float))
        place = graph.apply("ReduceSum", graph.apply("Cast", reached, to=INT64), graph.constant([1], numpy.int64))
        if step.encode == "ordinal":
            blocks.append(Block(place, INT64, 1))
        else:
            hot = graph.apply("Equal", place, graph.constant(range(len(edges) - 1), numpy.int64))
            blocks.append(Block(graph.apply("Cast", hot, to=FLOAT), FLOAT, len(edges) - 1))
    return blocks


def impute(graph: Graph, imputer: Any, table: list[Block]) -> list[Block]:
    filled, flags = [], []
    for index, usual in enumerate(imputer.statistics_):
        column = graph.select(table, index)
        if column.type == INT64 and is_missing(imputer.missing_values) and not imputer.add_indicator:
            filled.append(column)
            continue
        if column.type == STRING:
            empty = "" if is_missing(imputer.missing_values) else imputer.missing_values
            absent = graph.apply("Equal", look_up(graph, column, [empty]), graph.constant(0, numpy.int64))
        else:
            column = graph.join([column], DOUBLE)
            if is_missing(imputer.missing_values):
                absent = graph.apply("IsNaN", column.name)
            else:
                absent = graph.apply("Equal", column.name, graph.constant(imputer.missing_values, float))
        # The imputer drops a column that was always missing.
        if not is_missing(usual):
            value = graph.constant(usual, object if column.type == STRING else float)
            filled.append(Block(graph.apply("Where", absent, value, column.name), column.type, 1))
        if imputer.add_indicator and index in imputer.indicator_.features_:
            flags.append(Block(graph.apply("Cast", absent, to=DOUBLE), DOUBLE, 1))
    return filled + flags


def scale(graph: Graph, scaler: Any, block: Block) -> Block:
    if kind_of(scaler) == "MinMaxScaler":
        operations = [("Mul", scaler.scale_), ("Add", scaler.min_)]
        limits = scaler.feature_range
    else:
        centre = scaler.mean_ if getattr(scaler, "with_mean", False) else getattr(scaler, "center_", None)
        operations = [("Sub", centre), ("Div", scaler.scale_)]
        limits = (-1, 1)
    if getattr(scaler, "clip", False):
        operations += [("Max", limits[0]), ("Min", limits[1])]
    value = block.name
    for operator, operand in operations:
        if operand is not None:
            # As a vector, because the runtime would turn a division by one number into a multiplication.
            value = graph.apply(operator, value, graph.constant(numpy.broadcast_to(operand, block.width), float))
    return Block(value, DOUBLE, block.width)


def apply_function(graph: Graph, function: Any, block: Block) -> Block:
    if function is numpy.log1p:
        more = graph.apply("Add", block.name, graph.constant(1, float))
        return Block(graph.apply("Log", more), DOUBLE, block.width)
    if function is numpy.expm1:
        return Block(graph.apply("Sub", graph.apply("Exp", block.name), graph.constant(1, float)), DOUBLE, block.width)
    operators = {numpy.log: "Log", numpy.sqrt: "Sqrt", numpy.exp: "Exp", numpy.abs: "Abs"}
    if function not in operators:
        raise UnsupportedError(f"a step runs the Python function '{getattr(function, '__name__', function)}'")
    return Block(graph.apply(operators[function], block.name), DOUBLE, block.width)


def restore_target(graph: Graph, step: Any, block: Block) -> Block:
    """Undoes the step that a TransformedTargetRegressor has applied to its targets."""
    if kind_of(step) == "FunctionTransformer":
        return apply_function(graph, step.inverse_func, block) if step.inverse_func else block
    if kind_of(step) not in SCALERS:
        raise UnsupportedError(f"a {type(step).__name__} of the target is not supported")
    zero, one = step.inverse_transform(numpy.outer([0.0, 1.0], numpy.ones(block.width)))
    scaled = graph.apply("Mul", block.name, graph.constant(one - zero, float))
    return Block(graph.apply("Add", scaled, graph.constant(zero, float)), DOUBLE, block.width)


def look_up(graph: Graph, column: Block, known: list[Any]) -> str:
    """Returns the position of each value among the known ones, or -1."""
    if column.type in (STRING, INT64):
        absent, attribute = ("", "keys_strings") if column.type == STRING else (-(2**63), "keys_int64s")
        # A missing text and the empty text share one key, which stands for the first of them.
        codes = {absent if is_missing(key) else key: place for place, key in reversed(list(enumerate(known)))}
        lists = {attribute: [type(absent)(key) for key in codes], "values_int64s": list(codes.values())}
        return graph.apply("LabelEncoder", column.name, domain="ai.onnx.ml", default_int64=-1, **lists)
    values = graph.join([column], DOUBLE).name
    numbers = graph.constant([numpy.nan if is_missing(key) else key for key in known], float)
    both_missing = graph.apply("And", graph.apply("IsNaN", values), graph.apply("IsNaN", numbers))
    equal = graph.apply("Cast", graph.apply("Or", graph.apply("Equal", values, numbers), both_missing), to=INT64)
    places = graph.apply("MatMul", equal, graph.constant([[place + 1] for place in range(len(known))], numpy.int64))
    return graph.apply("Sub", places, graph.constant(1, numpy.int64))


def encode(graph: Graph, encoder: Any, table: list[Block]) -> Block:
    """Asks the encoder for the code of each category, which covers dropped and infrequent ones."""
    import scipy.sparse

    one_hot = kind_of(encoder) == "OneHotEncoder"
    refuses_unknown = getattr(encoder, "handle_unknown", "") == "error"
    encoder = copy.copy(encoder).set_output(transform="default")
    blocks = []
    start = 0
    for index, categories in enumerate(encoder.categories_):
        column = graph.select(table, index)
        known = categories.tolist()
        unknown = "\0" if column.type == STRING else unseen_after(known, 0)
        # Position -1 selects the last row.
        values = known if refuses_unknown else [*known, unknown]
        rows = numpy.array([[others[0] for others in encoder.categories_]] * len(values), object)
        rows[:, index] = values
        codes = scipy.sparse.csr_matrix(encoder.transform(rows))
        width = encoder._n_features_outs[index] if one_hot else codes.shape[1] // len(encoder.categories_)
        codes = codes[:, start : start + width]
        start += width
        places = look_up(graph, column, known)
        if refuses_unknown:
            # Only this operator fails for an unknown category.
            hot = graph.apply("OneHotEncoder", places, domain="ai.onnx.ml", cats_int64s=range(len(known)), zeros=0)
            places = graph.apply("ArgMax", hot, axis=2, keepdims=0)
        if not one_hot:
            numbers = graph.apply("GatherND", graph.constant(codes.toarray(), float), places)
            blocks.append(Block(numbers, DOUBLE, width))
        elif width > 0:
            ones = graph.apply("Gather", graph.constant(codes @ numpy.arange(1, width + 1), numpy.int64), places)
            hot = graph.apply("Equal", ones, graph.constant(range(1, width + 1), numpy.int64))
            blocks.append(Block(graph.apply("Cast", hot, to=FLOAT), FLOAT, width))
    return graph.join(blocks, FLOAT if one_hot else DOUBLE)


def vectorize(graph: Graph, vectorizer: Any, text: Block) -> Block:
    """Counts words and their n-grams. Stop words are dropped before the n-grams are formed."""
    if vectorizer.analyzer != "word" or vectorizer.strip_accents or vectorizer.tokenizer or vectorizer.preprocessor:
        raise UnsupportedError("only vectorizers of words are supported, without strip_accents and Python functions")
    grams = sorted(((term.split(" "), int(place)) for term, place in vectorizer.vocabulary_.items()), key=gram_length)
    stops = sorted(vectorizer.get_stop_words() or [])
    # A stop word gets 0, as does the empty text that pads a row. An unknown word gets 1.
    codes = dict.fromkeys(["", *stops], 0)
    for word in (word for words, _ in grams for word in words):
        codes.setdefault(word, len(codes) + 1)
    numbers = graph.apply(
        "LabelEncoder",
        split_words(graph, vectorizer, text),
        domain="ai.onnx.ml",
        keys_strings=list(codes),
        values_int64s=list(codes.values()),
        default_int64=1,
    )
    longest = gram_length(grams[-1])
    counts = graph.apply(
        "TfIdfVectorizer",
        move_zeros_back(graph, numbers),
        mode="TF",
        min_gram_length=gram_length(grams[0]),
        max_gram_length=longest,
        max_skip_count=0,
        pool_int64s=[codes[word] for words, _ in grams for word in words],
        ngram_counts=[sum(len(words) for words, _ in grams if len(words) <= length) for length in range(longest)],
        ngram_indexes=[place for _, place in grams],
    )
    if vectorizer.binary:
        counts = graph.apply("Min", counts, graph.constant(1, numpy.float32))
    block = graph.join([Block(counts, FLOAT, len(grams))], DOUBLE)
    return weigh_terms(graph, vectorizer, block) if kind_of(vectorizer) == "TfidfVectorizer" else block


def gram_length(gram: tuple[list[str], int]) -> int:
    return len(gram[0])


def split_words(graph: Graph, vectorizer: Any, text: Block) -> str:
    """Returns the words of each text in a row, which ends with at least one empty text."""
    texts = graph.apply("Reshape", text.name, graph.constant([-1], numpy.int64))
    if vectorizer.lowercase:
        texts = graph.apply("StringNormalizer", texts, case_change_action="LOWER", locale="C.UTF-8")
    pattern = translate_pattern(vectorizer.token_pattern)
    graph.opsets["com.microsoft"] = 1
    words = graph.apply(
        "Tokenizer", texts, domain="com.microsoft", mark=0, mincharnum=1, pad_value="", tokenexp=pattern
    )
    rows = graph.apply("Shape", text.name)
    return graph.apply("Concat", words, graph.apply("Expand", graph.constant([[""]], object), rows), axis=1)


def translate_pattern(pattern: str) -> str:
    """Gives the classes of characters the meaning that they have in Python."""

    def widen(found: re.Match[str]) -> str:
        part = found[0]
        if part.startswith("["):
            return re.sub(r"\\.", lambda escape: CLASSES.get(escape[0], escape[0]), part)
        return f"[{'^' * part.isupper()}{CLASSES[part.lower()]}]" if part.lower() in CLASSES else part

    pattern = pattern.removeprefix("(?u)")
    if WHOLE_WORDS.fullmatch(pattern):
        pattern = pattern[2:-2]
    return pattern[4:] if pattern.startswith("(?a)") else re.sub(r"\\.|\[(?:\\.|[^]])+]", widen, pattern)


def move_zeros_back(graph: Graph, numbers: str) -> str:
    """Sorts each row by whether a number is 0. TopK keeps the order of equal elements."""
    kept = graph.apply("Cast", graph.apply("Greater", numbers, graph.constant(0, numpy.int64)), to=FLOAT)
    order = graph.apply("TopK", kept, graph.apply("Shape", numbers, start=1), output=1)
    return graph.apply("GatherElements", numbers, order, axis=1)


def weigh_terms(graph: Graph, tfidf: Any, counts: Block) -> Block:
    value = counts.name
    if tfidf.sublinear_tf:
        value = graph.apply("Add", graph.apply("Log", graph.apply("Max", value, 1)), graph.apply("Min", value, 1))
    if tfidf.use_idf:
        value = graph.apply("Mul", value, tfidf.idf_)
    weights = Block(value, DOUBLE, counts.width)
    return scale_rows(graph, tfidf.norm, weights) if tfidf.norm else weights
