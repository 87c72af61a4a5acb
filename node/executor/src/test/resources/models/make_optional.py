# SPDX-License-Identifier: Apache-2.0
"""Writes optional.onnx: y = x * gain, in which gain is an input with the default 2."""

from pathlib import Path

import onnx
from onnx import TensorProto, helper

x, gain, y = (
    helper.make_tensor_value_info(name, TensorProto.FLOAT, [size])
    for name, size in [("x", "rows"), ("gain", 1), ("y", "rows")]
)
default = helper.make_tensor("gain", TensorProto.FLOAT, [1], [2])
graph = helper.make_graph([helper.make_node("Mul", ["x", "gain"], ["y"])], "optional", [x, gain], [y], [default])
model = helper.make_model(graph, opset_imports=[helper.make_opsetid("", 17)], ir_version=8)
onnx.save(model, Path(__file__).with_name("optional.onnx"))
