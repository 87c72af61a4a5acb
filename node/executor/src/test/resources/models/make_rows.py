#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Write rows.onnx, whose outputs treat the rows of the input x [n, 4] in different ways.

A test declares only the outputs that it needs.

Run from this directory: python3 make_rows.py
Needs onnx 1.24 and numpy.
"""
import numpy as np
import onnx
from onnx import TensorProto as T
from onnx import helper, numpy_helper

random = np.random.default_rng(1)
nodes, weights = [], []


def op(kind, *inputs, results=1, **attributes):
    names = [f"v{len(nodes)}_{i}" for i in range(results)]
    nodes.append(helper.make_node(kind, inputs, names, **attributes))
    return names[0] if results == 1 else names


def const(value, kind=np.float32):
    weights.append(numpy_helper.from_array(np.array(value, kind), f"w{len(weights)}"))
    return weights[-1].name


def normal(*shape):
    return const(random.normal(size=shape))


def reshape(value, *shape):
    return op("Reshape", value, const(shape, np.int64))


dense = op("MatMul", op("Relu", op("MatMul", "x", normal(4, 32))), normal(32, 4))
sums = op("CumSum", "x", const(0, np.int64))
centred = op("Sub", "x", op("ReduceMean", "x", axes=[0]))
rows = op("Cast", op("Shape", "x", end=1), to=T.FLOAT)
lstm = op("LSTM", reshape("x", -1, 1, 4), normal(1, 16, 4), normal(1, 16, 4), hidden_size=4)
OUTPUTS = {
    # Each row of these depends only on the same row of x.
    "dense": (T.FLOAT, dense),
    "shares": (T.FLOAT, op("Softmax", dense, axis=1)),
    "half": (T.FLOAT16, op("Cast", "x", to=T.FLOAT16)),
    "label": (T.INT64, op("ArgMax", "x", axis=1)),
    "text": (T.STRING, op("Cast", "x", to=T.STRING)),
    # These depend on other rows, or on chance.
    "lstm": (T.FLOAT, reshape(lstm, -1, 4)),
    "sums": (T.FLOAT, sums),
    "backwards": (T.FLOAT, op("CumSum", "x", const(0, np.int64), reverse=1)),
    "centred": (T.FLOAT, centred),
    "above": (T.BOOL, op("Greater", centred, const(0))),
    "faint": (T.FLOAT, op("Add", "x", op("Mul", sums, const(1e-9)))),
    "quantized": (T.FLOAT, op("DequantizeLinear", *op("DynamicQuantizeLinear", "x", results=3))),
    "counted": (T.FLOAT, op("Div", "x", rows)),
    "crowded": (T.FLOAT, op("Where", op("Greater", rows, const(20)), sums, "x")),
    "rescaled": (T.FLOAT, op("Where", op("Greater", op("ReduceMax", "x"), const(255)), dense, "x")),
    "shifted": (T.FLOAT, op("Sub", "x", op("Min", op("ReduceMin", "x"), const(0)))),
    "alarm": (T.BOOL, op("Greater", sums, const(1e9))),
    "total": (T.FLOAT, op("ReduceMax", "x", axes=[0])),
    "noisy": (T.FLOAT, op("Add", "x", op("RandomUniformLike", "x", high=1e-5, seed=1.0))),
}
nodes += [helper.make_node("Identity", [value], [name]) for name, (_, value) in OUTPUTS.items()]
graph = helper.make_graph(
    nodes,
    "rows",
    [helper.make_tensor_value_info("x", T.FLOAT, ["n", 4])],
    [helper.make_tensor_value_info(name, kind, [None, None]) for name, (kind, _) in OUTPUTS.items()],
    weights,
)
model = helper.make_model(graph, opset_imports=[helper.make_opsetid("", 17)], ir_version=8)
onnx.checker.check_model(model)
onnx.save_model(model, "rows.onnx")
