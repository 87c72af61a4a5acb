# SPDX-License-Identifier: Apache-2.0
"""Builds an ONNX graph from single operators and from the graphs of other converters."""

from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy
import onnx
from onnx import TensorProto, helper, numpy_helper

OPSETS = {"": 18, "ai.onnx.ml": 3}
IR_VERSION = 8
FLOAT, DOUBLE, INT64, STRING = TensorProto.FLOAT, TensorProto.DOUBLE, TensorProto.INT64, TensorProto.STRING


@dataclass
class Block:
    """Neighbouring columns of a table, as a tensor [rows, width] of the graph."""

    name: str
    type: int
    width: int
    # True if the last bits depend on the order of additions, or on the machine's logarithm.
    is_inexact: bool = False
    # The curve of each inexact column, if it has one.
    curves: tuple["Curve", ...] = ()


@dataclass
class Curve:
    """An exact column, and the rising steps after it, each with the position of that column in its input."""

    start: Block
    column: int
    steps: list[tuple[Any, int]]


class Graph:
    def __init__(self) -> None:
        self.nodes: list[Any] = []
        self.constants: list[Any] = []
        self.inputs: list[Any] = []
        self.outputs: list[Any] = []
        self.opsets = dict(OPSETS)
        # The steps that compute in 32 bits although their originals use 64.
        self.rounding_steps: set[str] = set()

    def add_input(self, name: str, element: int, width: int) -> Block:
        self.inputs.append(helper.make_tensor_value_info(name, element, [None, width]))
        return Block(name, element, width)

    def add_output(self, name: str, value: str, element: int, width: int | None) -> str:
        """Declares an output, and returns its name, which differs from those of the inputs."""
        while any(name == given.name for given in self.inputs):
            name = "output_" + name
        shape = [-1] if width is None else [-1, width]
        self.nodes.append(helper.make_node("Reshape", [value, self.constant(shape, numpy.int64)], [name]))
        self.outputs.append(helper.make_tensor_value_info(name, element, [None, *shape[1:]]))
        return name

    def constant(self, value: Any, dtype: Any) -> str:
        name = f"/constant{len(self.constants)}"
        self.constants.append(numpy_helper.from_array(numpy.array(value, dtype), name))
        return name

    def apply(self, operator: str, *operands: Any, **attributes: Any) -> str:
        """Adds an operator, and returns its output. `domain` names its set, and `output` the index of the result.

        An operand that is not a name becomes a constant of 64 bits.
        """
        inputs = [one if isinstance(one, str) else self.constant(one, float) for one in operands]
        name = f"/{operator}{len(self.nodes)}"
        outputs = [f"{name}/{unused}" for unused in range(attributes.pop("output", 0))] + [name]
        self.nodes.append(helper.make_node(operator, inputs, outputs, name, **attributes))
        return name

    def reduce(self, operation: str, value: str, axis: int = 1) -> str:
        return self.apply("Reduce" + operation, value, self.constant([axis], numpy.int64))

    def reshape(self, value: str, *row_shape: int) -> str:
        return self.apply("Reshape", value, self.constant([-1, *row_shape], numpy.int64))

    def columns(self, value: str, positions: Any) -> str:
        return self.apply("Gather", value, self.constant(positions, numpy.int64), axis=1)

    def refuse_ties(self, values: str, are_tied: str) -> str:
        """Returns the values, but lets the model fail if a row is tied. OnnxErrors.java reads the row from the error.

        The operator gathers a text, because a GPU does not check indexes, and leaves texts to the CPU.
        """
        ones = self.apply("Cast", self.apply("Or", are_tied, self.constant(True, bool)), to=INT64)
        numbers = self.apply("CumSum", ones, self.constant(0, numpy.int64))
        indexes = self.apply("Where", are_tied, numbers, self.constant(0, numpy.int64))
        zeros = self.apply("Gather", self.constant(["0"], object), indexes)
        self.nodes[-1].name = f"/refuse_tie{len(self.nodes)}"
        return self.apply("Add", values, self.apply("Cast", zeros, to=DOUBLE))

    def join(self, blocks: list[Block], element: int) -> Block:
        """Returns the blocks side by side, as numbers of one type."""
        parts = [one.name if one.type == element else self.apply("Cast", one.name, to=element) for one in blocks]
        name = parts[0] if len(parts) == 1 else self.apply("Concat", *parts, axis=1)
        return Block(name, element, sum(one.width for one in blocks))

    def select(self, blocks: list[Block], column: int) -> Block:
        for block in blocks:
            if column < block.width:
                if block.width == 1:
                    return block
                curves = block.curves[column : column + 1]
                return Block(self.columns(block.name, [column]), block.type, 1, block.is_inexact, curves)
            column -= block.width
        raise IndexError("the table has too few columns")

    def embed(self, model: Any, inputs: dict[str, str]) -> list[str]:
        """Adds another model, which reads the given values for its inputs. Returns its outputs."""
        prefix = f"/part{len(self.nodes)}/"
        graph = onnx.compose.add_prefix(model, prefix).graph
        self.nodes += [helper.make_node("Identity", [value], [prefix + name]) for name, value in inputs.items()]
        self.nodes += graph.node
        self.constants += graph.initializer
        for opset in model.opset_import:
            self.opsets.setdefault(opset.domain, opset.version)
        return [output.name for output in graph.output]

    def save(self, file: Path) -> None:
        """Writes the model without the inputs that nothing reads."""
        read = {name for node in self.nodes for name in node.input}
        inputs = [given for given in self.inputs if given.name in read]
        graph = helper.make_graph(self.nodes, "model", inputs, self.outputs, self.constants)
        opsets = [helper.make_opsetid(domain, version) for domain, version in self.opsets.items()]
        onnx.save(helper.make_model(graph, opset_imports=opsets, ir_version=IR_VERSION, producer_name="rhizome"), file)
