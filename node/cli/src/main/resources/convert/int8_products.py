# SPDX-License-Identifier: Apache-2.0
"""Gives 8 bits to the matrix products and embedding tables of a network, such as a transformer.

A few tokens have far larger values than the others, so no fixed scale suits them all. ONNX Runtime's dynamic
quantization takes one scale from a whole call, which makes each row's answer depend on the other rows. Here each
token gets a scale of its own.
"""

import contextlib
from typing import Any

import numpy
from onnx import TensorProto
from onnx.helper import make_node
from onnx_files import MismatchError, OnnxFile, attribute, expect, make_runtime_node

LARGEST = 127
# A processor without VNNI adds two products in 16 bits. With larger weights, that sum could overflow.
LARGEST_FACTOR = 63
# Smaller weights, such as those of a classifier with few labels, save nothing.
MIN_WEIGHTS = 4096
MIN_SCALE = numpy.float32(1e-20)


class Products:
    def __init__(self, file: OnnxFile) -> None:
        self.file = file
        self._quantized: set[str] = set()

    def quantize(self) -> bool:
        """Returns false if the network has no such weights."""
        rules = {"MatMul": self.matmul, "Gemm": self.gemm, "Attention": self.attention, "Gather": self.gather}
        changed = False
        for node in self.file.graph.node:
            with contextlib.suppress(MismatchError):
                expect(node.op_type in rules)
                self.file.replace(node, *rules[node.op_type](node))
                changed = True
        return changed

    def matrix(self, name: str) -> Any:
        weight = self.file.weight(name)
        expect(weight.ndim == 2 and weight.size >= MIN_WEIGHTS)
        return weight

    def matmul(self, node: Any) -> list[Any]:
        source, name = node.input
        return self.multiply(source, name, self.matrix(name), node.output[0])

    def gemm(self, node: Any) -> list[Any]:
        expect(attribute(node, "alpha", 1) == attribute(node, "beta", 1) == 1 and not attribute(node, "transA"))
        source, name, *bias = filter(None, node.input)
        weight, result = self.matrix(name), node.output[0]
        if attribute(node, "transB"):
            name, weight = name + "/transposed", weight.T
        if not bias:
            return self.multiply(source, name, weight, result)
        product = result + "/product"
        return [*self.multiply(source, name, weight, product), make_node("Add", [product, *bias], [result])]

    def attention(self, node: Any) -> list[Any]:
        """Takes the three products out of the operator that `fusion` writes."""
        settings = {one.name: attribute(node, one.name) for one in node.attribute}
        expect(set(settings) == {"num_heads", "scale"} and len(node.input) in (3, 6) and not any(node.input[3:5]))
        source, name, bias = node.input[:3]
        result = node.output[0]
        parts = [f"{result}/{part}" for part in ("queries", "keys", "values")]
        nodes = []
        for part, weight in zip(parts, numpy.hsplit(self.matrix(name), 3), strict=True):
            nodes += self.multiply(source, part, weight, part)
        return [*nodes, make_runtime_node("MultiHeadAttention", [*parts, bias, *node.input[4:]], result, **settings)]

    def gather(self, node: Any) -> list[Any]:
        expect(attribute(node, "axis", 0) == 0)
        (name, indexes), result = node.input, node.output[0]
        numbers, scales = round_weights(self.matrix(name), 1, LARGEST)
        return [
            make_node("Gather", [self.file.add_weight(name + "/rows", numbers), indexes], [result + "/whole"]),
            make_node("Gather", [self.file.add_weight(name + "/row_scales", scales), indexes], [result + "/factor"]),
            make_node("Cast", [result + "/whole"], [result + "/unscaled"], to=TensorProto.FLOAT),
            make_node("Mul", [result + "/unscaled", result + "/factor"], [result]),
        ]

    def multiply(self, source: str, name: str, weight: Any, result: str) -> list[Any]:
        add = self.file.add_weight
        numbers, scales = round_weights(weight, 0, LARGEST_FACTOR)
        step = add("int8/step", numpy.array(1 / LARGEST, numpy.float32))
        zero = add("int8/zero", numpy.array(LARGEST + 1, numpy.uint8))
        nodes = [] if source in self._quantized else self.round_tokens(source, step, zero)
        self._quantized.add(source)
        inputs = [source + "/uint8", add(name + "/int8", numbers), step, add(name + "/scales", scales[0]), zero]
        return [
            *nodes,
            make_runtime_node("MatMulIntegerToFloat", inputs, result + "/unscaled"),
            make_node("Mul", [result + "/unscaled", source + "/scale"], [result]),
        ]

    def round_tokens(self, source: str, step: str, zero: str) -> list[Any]:
        """Computes SOURCE/scale, the largest magnitude in each token, and SOURCE/uint8."""
        add = self.file.add_weight
        sizes, largest, scale, unit = (f"{source}/{part}" for part in ("sizes", "largest", "scale", "unit"))
        if self.file.opset >= 18:
            reduce = make_node("ReduceMax", [sizes, add("int8/last_axis", numpy.array([-1], numpy.int64))], [largest])
        else:
            reduce = make_node("ReduceMax", [sizes], [largest], axes=[-1])
        return [
            make_node("Abs", [source], [sizes]),
            reduce,
            make_node("Add", [largest, add("int8/min_scale", numpy.array(MIN_SCALE))], [scale]),
            make_node("Div", [source, scale], [unit]),
            make_node("QuantizeLinear", [unit, step, zero], [source + "/uint8"]),
        ]


def round_weights(weight: Any, axis: int, largest: int) -> tuple[Any, Any]:
    """Returns whole numbers and their scales. The numbers along `axis` share a scale."""
    scales = numpy.maximum(numpy.abs(weight).max(axis, keepdims=True) / largest, MIN_SCALE)
    return numpy.rint(weight / scales).astype(numpy.int8), scales
