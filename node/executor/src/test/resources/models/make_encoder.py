# SPDX-License-Identifier: Apache-2.0
"""Writes encoder.onnx: a transformer's layer with random weights, and the fused Attention of a conversion.

Its scale is not the usual one, and its bias is more than a mask, so that a runtime must honour both.
"""
from pathlib import Path

import numpy
import onnx
from onnx import TensorProto, helper, numpy_helper

WIDTH, WORDS = 32, 64
dice = numpy.random.default_rng(1)
weights = {
    "table": dice.normal(0, 1, (WORDS, WIDTH)),
    "qkv": dice.normal(0, 0.2, (WIDTH, 3 * WIDTH)),
    "qkv_bias": dice.normal(0, 0.2, 3 * WIDTH),
    "out": dice.normal(0, 0.2, (WIDTH, WIDTH)),
    "one": numpy.array(1),
    "hidden": numpy.array(-1e4),
    "slope": numpy.array(0.05),
}
initializers = [numpy_helper.from_array(value.astype("f4"), name) for name, value in weights.items()]
axes = {"keys": [1, 2], "rows": [1, 3]}
initializers += [numpy_helper.from_array(numpy.array(value), name) for name, value in axes.items()]
nodes = [
    helper.make_node("Gather", ["table", "input_ids"], ["x"]),
    helper.make_node("Cast", ["attention_mask"], ["mask"], to=TensorProto.FLOAT),
    helper.make_node("Sub", ["one", "mask"], ["padding"]),
    helper.make_node("Mul", ["padding", "hidden"], ["penalty"]),
    helper.make_node("Cast", ["input_ids"], ["ids"], to=TensorProto.FLOAT),
    helper.make_node("Mul", ["ids", "slope"], ["liking"]),
    helper.make_node("Add", ["penalty", "liking"], ["of_key"]),
    helper.make_node("Unsqueeze", ["of_key", "keys"], ["of_keys"]),
    helper.make_node("Unsqueeze", ["mask", "rows"], ["of_rows"]),
    helper.make_node("Add", ["of_keys", "of_rows"], ["bias"]),
    helper.make_node(
        "Attention", ["x", "qkv", "qkv_bias", "", "", "bias"], ["mixed"], domain="com.microsoft", num_heads=2, scale=0.1
    ),
    helper.make_node("MatMul", ["mixed", "out"], ["change"]),
    helper.make_node("Add", ["x", "change"], ["last_hidden_state"]),
]
graph = helper.make_graph(
    nodes,
    "encoder",
    [helper.make_tensor_value_info(name, TensorProto.INT64, ["b", "n"]) for name in ("input_ids", "attention_mask")],
    [helper.make_tensor_value_info("last_hidden_state", TensorProto.FLOAT, ["b", "n", WIDTH])],
    initializers,
)
opsets = [helper.make_opsetid("", 18), helper.make_opsetid("com.microsoft", 1)]
onnx.save(helper.make_model(graph, opset_imports=opsets, ir_version=9), Path(__file__).with_name("encoder.onnx"))
