# SPDX-License-Identifier: Apache-2.0
"""Gives 8 bits to the convolutions of a network of images, and to the values between them.

The samples fix the scale of each value, so no image's answer depends on another image. The graph gets pairs of
QuantizeLinear and DequantizeLinear, which ONNX Runtime turns into operators for whole numbers on a CPU.
"""

import collections
import copy
from collections.abc import Iterable
from typing import Any

import numpy
from int8_products import LARGEST_FACTOR
from onnx.helper import make_node
from onnx_files import OnnxFile, attribute

# A range leaves out this share of a sample's values at each end, which makes the steps finer for the rest.
CLIPPED_SHARE = 1e-4
# Keeps a bias within 32 bits, if the weights of its channel are nearly zero.
LARGEST_BIAS = 1 << 30
MIN_SCALE = 1e-12
STEPS = 255
# The first layer reads an image's three colours. It would take almost three times as long with 8 bits.
MIN_CHANNELS = 4


class Convolutions:
    def __init__(self, file: OnnxFile) -> None:
        self.file = file
        self.nodes = {node.output[0]: node for node in file.graph.node if self.has_filters(node)}
        # Each value that gets 8 bits, and the value whose range it takes.
        self._rounded: dict[str, str] = {}
        self._ranges: dict[str, list[Any]] = collections.defaultdict(list)
        self._channel_means: dict[str, list[Any]] = collections.defaultdict(list)

    def has_filters(self, node: Any) -> bool:
        if node.op_type != "Conv" or not all(map(self.file.is_weight, node.input[1:])):
            return False
        shape = self.file.weight(node.input[1]).shape
        return len(shape) == 4 and shape[1] * attribute(node, "group", 1) >= MIN_CHANNELS

    def count_weights(self) -> int:
        return sum(self.file.weight(node.input[1]).size for node in self.nodes.values())

    def quantize(self, samples: Iterable[dict[str, Any]]) -> None:
        self.choose_values()
        self.measure(samples)
        self.rewrite()

    def choose_values(self) -> None:
        readers = collections.defaultdict(list)
        for node in self.file.graph.node:
            for value in node.input:
                readers[value].append(node)
        rounded = self._rounded
        for node in self.file.graph.node:
            result = node.output[0]
            if result in self.nodes or (node.op_type == "Add" and all(value in rounded for value in node.input)):
                rounded.setdefault(node.input[0], node.input[0])
                if [reader.op_type for reader in readers[result]] in (["Relu"], ["Clip"]):
                    result = readers[result][0].output[0]
                rounded[result] = result
            elif node.op_type == "MaxPool" and node.input[0] in rounded:
                rounded[result] = rounded[node.input[0]]

    def measure(self, samples: Iterable[dict[str, Any]]) -> None:
        import onnxruntime

        probe = copy.deepcopy(self.file.model)
        del probe.graph.output[:]
        for name in self._rounded:
            probe.graph.output.add(name=name)
        options = onnxruntime.SessionOptions()
        options.add_session_config_entry("session.intra_op.allow_spinning", "0")
        session = onnxruntime.InferenceSession(probe.SerializeToString(), options, ["CPUExecutionProvider"])
        for sample in samples:
            for name, values in zip(self._rounded, session.run(None, sample), strict=True):
                clipped = int(values.size * CLIPPED_SHARE)
                self._ranges[name].append(numpy.sort(values, None)[[clipped, -1 - clipped]])
                self._channel_means[name].append(values.mean((0, 2, 3)))

    def scale_and_zero(self, value: str) -> tuple[Any, Any]:
        ranges = numpy.array(self._ranges[self._rounded[value]])
        least, most = min(ranges.min(), 0), max(ranges.max(), 0)
        scale = max((most - least) / STEPS, MIN_SCALE)
        return numpy.array(scale, numpy.float32), numpy.array(round(-least / scale), numpy.uint8)

    def rewrite(self) -> None:
        written = set()
        for node in self.file.graph.node:
            before, changed = [], copy.deepcopy(node)
            for index, value in enumerate(node.input):
                if value in self._rounded:
                    before += [] if value in written else self.round_value(value)
                    written.add(value)
                    changed.input[index] = value + "/rounded"
            if node.output[0] in self.nodes:
                filters = self.round_filters(node)
                before += filters
                changed.input[1:] = [one.output[0] for one in filters]
            if changed != node:
                self.file.replace(node, *before, changed)

    def round_value(self, value: str) -> list[Any]:
        scale, zero = self.scale_and_zero(value)
        grid = [self.file.add_weight(value + "/step", scale), self.file.add_weight(value + "/zero", zero)]
        source, nodes = value, []
        if self.file.operator(value) == "MaxPool" and self._rounded[value] == value:
            # Without a step between them, ONNX Runtime would round before the pooling, in a layout that is slow for it.
            source = value + "/limited"
            limit = self.file.add_weight(value + "/limit", numpy.array(scale * STEPS, numpy.float32))
            nodes.append(make_node("Min", [value, limit], [source]))
        return [
            *nodes,
            make_node("QuantizeLinear", [source, *grid], [value + "/steps"]),
            make_node("DequantizeLinear", [value + "/steps", *grid], [value + "/rounded"]),
        ]

    def round_filters(self, node: Any) -> list[Any]:
        """Returns the operators that give a convolution its weights and its bias."""
        weight = self.file.weight(node.input[1])
        bias = self.file.weight(node.input[2]) if node.input[2:] else numpy.zeros(len(weight), numpy.float32)
        step, _ = self.scale_and_zero(node.input[0])
        scales = numpy.maximum(abs(weight).max((1, 2, 3)) / LARGEST_FACTOR, abs(bias) / step / LARGEST_BIAS)
        scales = scales.clip(MIN_SCALE)
        exact = weight / scales.reshape(-1, 1, 1, 1)
        numbers = numpy.rint(exact)
        # Rounded weights shift the mean of each channel. The bias takes that back.
        groups = attribute(node, "group", 1)
        means = numpy.mean(self._channel_means[node.input[0]], 0).reshape(groups, -1).repeat(len(weight) // groups, 0)
        bias = bias - ((numbers - exact).sum((2, 3)) * means).sum(1) * scales
        whole_bias = numpy.rint(bias / (scales * step)).astype(numpy.int32)
        return [
            self.store(node.output[0] + "/filters", numbers.astype(numpy.int8), scales),
            self.store(node.output[0] + "/bias", whole_bias, scales * step),
        ]

    def store(self, name: str, numbers: Any, scales: Any) -> Any:
        zeros = numpy.zeros(len(scales), numbers.dtype)
        parts = {"whole": numbers, "scales": scales.astype(numpy.float32), "zeros": zeros}
        inputs = [self.file.add_weight(f"{name}/{part}", array) for part, array in parts.items()]
        return make_node("DequantizeLinear", inputs, [name], axis=0)
