# SPDX-License-Identifier: Apache-2.0
"""Reads, edits and writes the ONNX file of a network."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import onnx
from onnx import numpy_helper, version_converter

# Protobuf limits a file to 2 GiB, so larger weights go into a second file.
MAX_EMBEDDED_BYTES = 1 << 30
RUNTIME_DOMAIN = "com.microsoft"
# Older files list all weights as inputs. In later ones, such a weight is the default of an optional input.
FIRST_IR_WITH_DEFAULTS = 4


class MismatchError(Exception):
    """A part of a graph is not the one that was looked for."""


def expect(condition: Any) -> None:
    if not condition:
        raise MismatchError


class OnnxFile:
    """A graph whose values are looked up by name. A look-up that finds something else raises MismatchError."""

    def __init__(self, file: Path, oldest_opset: int = 0) -> None:
        self.model = onnx.load(file)
        self.opset = max((one.version for one in self.model.opset_import if one.domain in ("", "ai.onnx")), default=0)
        if 0 < self.opset < oldest_opset:
            self.model = version_converter.convert_version(self.model, oldest_opset)
            self.opset = oldest_opset
        graph = self.graph = self.model.graph
        if self.model.ir_version < FIRST_IR_WITH_DEFAULTS:
            weights = {weight.name for weight in graph.initializer}
            retain(graph.input, {value.name for value in graph.input} - weights)
            self.model.ir_version = FIRST_IR_WITH_DEFAULTS
        self._producers = {name: node for node in graph.node for name in node.output}
        self._types = {one.name: one.type.tensor_type for one in [*graph.input, *graph.value_info, *graph.output]}
        inputs = {value.name for value in graph.input}
        self._weights = {weight.name: weight for weight in graph.initializer if weight.name not in inputs}
        for node in graph.node:
            # Exporters store equal weights once.
            if node.op_type == "Identity" and node.input[0] in self._weights:
                self._weights[node.output[0]] = self._weights[node.input[0]]
        self._replacements: dict[str, list[Any]] = {}

    def operator(self, value: str) -> str:
        return self._producers[value].op_type if value in self._producers else ""

    def inputs(self, value: str, operator: str, **attributes: Any) -> list[str]:
        """Returns the inputs of the operator that computes a value."""
        expect(self.operator(value) == operator)
        node = self._producers[value]
        expect(all(attribute(node, name) == wanted for name, wanted in attributes.items()))
        return list(node.input)

    def shape(self, value: str) -> list[Any]:
        """Returns a number or a name for each dimension."""
        expect(value in self._types)
        shape = [size.dim_param or size.dim_value for size in self._types[value].shape.dim]
        expect(all(shape))
        return shape

    def is_weight(self, value: str) -> bool:
        return value in self._weights and self._weights[value].data_type == onnx.TensorProto.FLOAT

    def weight(self, value: str) -> Any:
        expect(self.is_weight(value))
        return numpy_helper.to_array(self._weights[value])

    def scalar(self, value: str) -> float:
        expect(self.weight(value).shape == ())
        return float(self.weight(value))

    def add_weight(self, name: str, array: Any) -> str:
        if name not in self._weights:
            self.graph.initializer.append(numpy_helper.from_array(array, name))
            self._weights[name] = self.graph.initializer[-1]
        return name

    def replace(self, node: Any, *others: Any) -> None:
        """Takes effect in `save`, so that look-ups see the original graph."""
        self._replacements[node.output[0]] = list(others)

    def save(self, file: Path) -> None:
        """Writes what the outputs depend on. Ends the use of this object."""
        graph = self.graph
        nodes = [new for node in graph.node for new in self._replacements.get(node.output[0], [node])]
        needed = {value.name for value in [*graph.input, *graph.output]}
        kept = []
        for node in reversed(nodes):
            if needed.intersection(node.output):
                kept.append(node)
                needed.update(values_read_by(node))
        count = len(graph.node)
        graph.node.extend(reversed(kept))
        del graph.node[:count]
        retain(graph.initializer, needed)
        retain(graph.value_info, needed)
        if all(opset.domain != RUNTIME_DOMAIN for opset in self.model.opset_import):
            self.model.opset_import.add(domain=RUNTIME_DOMAIN, version=1)
        is_large = sum(len(weight.raw_data) for weight in graph.initializer) > MAX_EMBEDDED_BYTES
        onnx.save(self.model, file, save_as_external_data=is_large, location=file.name + ".data")


def retain(values: Any, names: set[str]) -> None:
    for index in reversed(range(len(values))):
        if values[index].name not in names:
            del values[index]


def make_runtime_node(operator: str, inputs: list[str], result: str, **attributes: Any) -> Any:
    """Returns one of ONNX Runtime's own operators."""
    name = f"{result}/{operator}"
    return onnx.helper.make_node(operator, inputs, [result], name, domain=RUNTIME_DOMAIN, **attributes)


def attribute(node: Any, name: str, default: Any = None) -> Any:
    return next((onnx.helper.get_attribute_value(one) for one in node.attribute if one.name == name), default)


def values_read_by(node: Any) -> Iterator[str]:
    """The bodies of branches and loops read values of the graph around them."""
    yield from filter(None, node.input)
    for one in node.attribute:
        yield from (value.name for value in one.g.output)
        for inner in one.g.node:
            yield from values_read_by(inner)
