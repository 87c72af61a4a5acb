# SPDX-License-Identifier: Apache-2.0
"""Replaces the many small operators of a transformer's layer with ONNX Runtime's fused ones.

A file must run on every device, so the network's mask stays what it is in the plain graph: a bias that is added to
the scores. ONNX Runtime fuses normalizations by itself, when it loads a file for a device.
"""

import contextlib
import math
from pathlib import Path
from typing import Any, NamedTuple

import numpy
from onnx.helper import make_node
from onnx_files import MismatchError, OnnxFile, expect, make_runtime_node

# From [rows, tokens, heads, size] to [rows, heads, tokens, size] and back; and to the transposed keys.
SWAP_HEADS = [0, 2, 1, 3]
SWAP_KEYS = [0, 2, 3, 1]
# The kernels of GPUs read a head in vectors of up to this many numbers.
HEAD_ALIGNMENT = 8


class Projection(NamedTuple):
    source: str
    weight: Any
    bias: Any
    heads: int


def fuse(plain: Path, fused: Path) -> None:
    """Writes nothing if the network has nothing to fuse."""
    file = OnnxFile(plain)
    changed = False
    for node in file.graph.node:
        for rule in (fuse_attention, fuse_gelu):
            with contextlib.suppress(MismatchError):
                file.replace(node, *rule(file, node))
                changed = True
    if changed:
        file.save(fused)


def fuse_attention(file: OnnxFile, node: Any) -> list[Any]:
    """Finds softmax(Q K * scale + bias) V, with Q, K and V from one sequence, by the step that joins the heads."""
    result = node.output[0]
    (context,) = file.inputs(file.inputs(result, "Reshape")[0], "Transpose", perm=SWAP_HEADS)
    shares, values = file.inputs(context, "MatMul")
    (scores,) = file.inputs(shares, "Softmax", axis=-1)
    biases = []
    while file.operator(scores) == "Add":
        scores, bias = file.inputs(scores, "Add")
        biases.append(bias)
    scores, scale = split_scale(file, scores)
    queries, keys = file.inputs(scores, "MatMul")
    parts = [find_projection(file, *one) for one in ((queries, SWAP_HEADS), (keys, SWAP_KEYS), (values, SWAP_HEADS))]
    expect(len({(part.source, part.weight.shape, part.heads) for part in parts}) == 1)
    source, weight, _, heads = parts[0]
    rows, tokens, _ = file.shape(source)
    expect(file.shape(result) == [rows, tokens, weight.shape[1]] and scale > 0)
    expect(all(file.shape(bias)[2:] in ([tokens, tokens], [1, tokens]) for bias in biases))
    expect(not biases or any(file.shape(bias)[2] == tokens for bias in biases))
    inputs = [
        source,
        file.add_weight(result + "/weight", numpy.hstack([part.weight for part in parts])),
        file.add_weight(result + "/bias", numpy.hstack([part.bias for part in parts])),
    ]
    nodes = []
    if biases:
        total = biases.pop()
        for index, bias in enumerate(biases):
            nodes.append(make_node("Add", [total, bias], [f"{result}/mask{index}"]))
            total = nodes[-1].output[0]
        inputs += ["", "", total]
    return [*nodes, make_runtime_node("Attention", inputs, result, num_heads=heads, scale=scale)]


def split_scale(file: OnnxFile, value: str) -> tuple[str, float]:
    operator = file.operator(value)
    if operator not in ("Mul", "Div"):
        return value, 1.0
    unscaled, number = file.inputs(value, operator)
    return unscaled, file.scalar(number) if operator == "Mul" else 1 / file.scalar(number)


def split_bias(file: OnnxFile, value: str) -> list[str]:
    """Returns a value without its bias and that bias, or only the value if it has none."""
    with contextlib.suppress(MismatchError):
        unbiased, bias = file.inputs(value, "Add")
        expect(file.weight(bias).shape == tuple(file.shape(unbiased)[-1:]))
        return [unbiased, bias]
    return [value]


def find_projection(file: OnnxFile, value: str, order: list[int]) -> Projection:
    (split,) = file.inputs(value, "Transpose", perm=order)
    product, *bias = split_bias(file, file.inputs(split, "Reshape")[0])
    source, name = file.inputs(product, "MatMul")
    weight = file.weight(name)
    *sequence, heads, size = file.shape(split)
    expect(weight.ndim == 2 and sequence == file.shape(source)[:-1])
    expect(isinstance(heads, int) and isinstance(size, int) and size % HEAD_ALIGNMENT == 0)
    return Projection(source, weight, file.weight(bias[0]) if bias else numpy.zeros_like(weight[0]), heads)


def fuse_gelu(file: OnnxFile, node: Any) -> list[Any]:
    """Finds x * (0.5 * (erf(x / sqrt 2) + 1)). ONNX Runtime does not know this order of the factors."""
    source, factor = file.inputs(node.output[0], "Mul")
    half, shifted = file.inputs(factor, "Mul")
    erf, one = file.inputs(shifted, "Add")
    same, scale = split_scale(file, file.inputs(erf, "Erf")[0])
    expect(same == source and file.scalar(half) == 0.5 and file.scalar(one) == 1)
    expect(math.isclose(scale, math.sqrt(0.5), rel_tol=1e-6))
    result = node.output[0]
    unbiased, *bias = split_bias(file, source)
    if not bias:
        return [make_runtime_node("Gelu", [source], result)]
    # ONNX Runtime would join an Add with Gelu into BiasGelu, which takes half as long again on a CPU with AVX-512.
    negated = file.add_weight(result + "/negated_bias", -file.weight(bias[0]))
    subtract = make_node("Sub", [unbiased, negated], [result + "/biased"])
    return [subtract, make_runtime_node("Gelu", [result + "/biased"], result)]
