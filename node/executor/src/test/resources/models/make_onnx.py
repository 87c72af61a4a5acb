#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Write the ONNX files that the tests run.

types.onnx     answers each input, one of every datatype, with itself
text.onnx      joins two texts
marks.onnx     compares texts with one emoji and one text with NUL, and appends both to them
external.onnx  adds weights that lie in external.onnx_data; lists them as an input too, as old exporters do
sequence.onnx  answers with a sequence, which is not a tensor
zipmap.onnx    negates rows of three numbers, and makes a map of each, as the classifiers of skl2onnx do
words.onnx     lowers words in the default locale, marks two of them, and makes a map with emoji as keys of each row
categories.onnx  marks one of two words, and fails for others, as the default OneHotEncoder of scikit-learn does
one_row.onnx   answers one label for each row, and declares one in all, as exporters do that tried one row
photo.onnx     takes the mean of an image of three channels; its file has names for all dimensions, but no sizes
decoder.onnx   adds up tokens that a mask of old and new ones keeps; its file names the mask's length as a sum
detector.onnx  finds where 400 samples have a sum above 1, as rows, and the loudest sample, a scalar; needs 400 samples
lookup.onnx    answers the ids 0, 1 and 2 with 10, 20 and 30 from a table, as the first layer of a text model does

Run from this directory: rm external.onnx_data; python3 make_onnx.py
Needs onnx 1.24 and numpy.
"""
import numpy as np
import onnx
from onnx import TensorProto as T
from onnx import helper, numpy_helper

TYPES = {
    "BOOL": T.BOOL, "UINT8": T.UINT8, "INT8": T.INT8, "INT16": T.INT16, "INT32": T.INT32, "INT64": T.INT64,
    "FP16": T.FLOAT16, "BF16": T.BFLOAT16, "FP32": T.FLOAT, "FP64": T.DOUBLE, "BYTES": T.STRING,
}


def save(name, nodes, inputs, outputs, weights=(), **options):
    graph = helper.make_graph(nodes, name, inputs, outputs, list(weights))
    model = helper.make_model(graph, opset_imports=[helper.make_opsetid("", 20)], ir_version=9)
    onnx.checker.check_model(model)
    onnx.save_model(model, f"{name}.onnx", **options)


def tensor(name, kind, shape):
    return helper.make_tensor_value_info(name, kind, shape)


save(
    "types",
    [helper.make_node("Identity", [f"in_{n}"], [f"out_{n}"]) for n in TYPES],
    [tensor(f"in_{n}", kind, ["batch", 2]) for n, kind in TYPES.items()],
    [tensor(f"out_{n}", kind, ["batch", 2]) for n, kind in TYPES.items()],
)
save(
    "text",
    [helper.make_node("StringConcat", ["a", "b"], ["joined"])],
    [tensor("a", T.STRING, ["batch"]), tensor("b", T.STRING, ["batch"])],
    [tensor("joined", T.STRING, ["batch"])],
)
save(
    "marks",
    [
        helper.make_node("Equal", ["text", "marks"], ["same"]),
        helper.make_node("StringConcat", ["text", "marks"], ["joined"]),
    ],
    [tensor("text", T.STRING, ["batch", 2])],
    [tensor("same", T.BOOL, ["batch", 2]), tensor("joined", T.STRING, ["batch", 2])],
    [helper.make_tensor("marks", T.STRING, [2], ["\U0001F44D yes".encode(), b"a\0b"])],
)
save(
    "external",
    [helper.make_node("Add", ["x", "weights"], ["y"])],
    [tensor("x", T.FLOAT, ["batch", 512]), tensor("weights", T.FLOAT, [512])],
    [tensor("y", T.FLOAT, ["batch", 512])],
    [numpy_helper.from_array(np.arange(512, dtype=np.float32), "weights")],
    save_as_external_data=True, location="external.onnx_data", size_threshold=0,
)
save(
    "sequence",
    [helper.make_node("SequenceConstruct", ["x", "x"], ["list"])],
    [tensor("x", T.FLOAT, ["batch"])],
    [helper.make_tensor_sequence_value_info("list", T.FLOAT, None)],
)
save(
    "one_row",
    [helper.make_node("ArgMax", ["x"], ["label"], axis=1, keepdims=0)],
    [tensor("x", T.FLOAT, ["batch", 4])],
    [tensor("label", T.INT64, [1])],
)
save(
    "photo",
    [helper.make_node("Conv", ["pixels", "all"], ["grey"]), helper.make_node("ReduceMean", ["grey", "sides"], ["mean"])],
    [tensor("pixels", T.FLOAT, ["batch_size", "num_channels", "height", "width"])],
    [tensor("mean", T.FLOAT, ["batch_size", 1, 1, 1])],
    [
        numpy_helper.from_array(np.ones((1, 3, 1, 1), dtype=np.float32), "all"),
        numpy_helper.from_array(np.array([2, 3], dtype=np.int64), "sides"),
    ],
)
save(
    "decoder",
    [
        helper.make_node("Concat", ["past", "ids"], ["all"], axis=1),
        helper.make_node("Mul", ["all", "mask"], ["kept"]),
        helper.make_node("ReduceSum", ["kept", "length"], ["sum"]),
    ],
    [
        tensor("ids", T.INT64, ["batch_size", "sequence_length"]),
        tensor("past", T.INT64, ["batch_size", "past_sequence_length"]),
        tensor("mask", T.INT64, ["batch_size", "past_sequence_length + sequence_length"]),
    ],
    [tensor("sum", T.INT64, ["batch_size", 1])],
    [numpy_helper.from_array(np.array([1], dtype=np.int64), "length")],
)
save(
    "detector",
    [
        helper.make_node("Unsqueeze", ["audio", "one"], ["channel"]),
        helper.make_node("Conv", ["channel", "window"], ["sums"]),
        helper.make_node("Squeeze", ["sums", "one"], ["rows"]),
        helper.make_node("Greater", ["rows", "threshold"], ["above"]),
        helper.make_node("NonZero", ["above"], ["places"]),
        helper.make_node("Transpose", ["places"], ["found"]),
        helper.make_node("ReduceMax", ["audio"], ["loudest"], keepdims=0),
    ],
    [tensor("audio", T.FLOAT, ["batch", "samples"])],
    [tensor("found", T.INT64, ["count", 2]), tensor("loudest", T.FLOAT, [])],
    [
        numpy_helper.from_array(np.array([1], dtype=np.int64), "one"),
        numpy_helper.from_array(np.ones((1, 1, 400), dtype=np.float32), "window"),
        numpy_helper.from_array(np.array(1, dtype=np.float32), "threshold"),
    ],
)


def zip_map(name, nodes, given, key, **labels):
    """Saves a classifier whose nodes make 'scores', with the ending that skl2onnx gives it."""
    maps = helper.make_sequence_type_proto(helper.make_map_type_proto(key, helper.make_tensor_type_proto(T.FLOAT, [])))
    ending = helper.make_node("ZipMap", ["scores"], ["probabilities"], domain="ai.onnx.ml", **labels)
    graph = helper.make_graph([*nodes, ending], name, [given], [helper.make_value_info("probabilities", maps)])
    opsets = [helper.make_opsetid("", 20), helper.make_opsetid("ai.onnx.ml", 1)]
    onnx.save_model(helper.make_model(graph, opset_imports=opsets, ir_version=9), f"{name}.onnx")


zip_map(
    "zipmap",
    [helper.make_node("Neg", ["x"], ["scores"])],
    tensor("x", T.FLOAT, ["batch", 3]),
    T.INT64,
    classlabels_int64s=[30, -1, 7],
)
zip_map(
    "words",
    [
        helper.make_node("StringNormalizer", ["text"], ["lower"], case_change_action="LOWER"),
        helper.make_node("OneHotEncoder", ["lower"], ["scores"], domain="ai.onnx.ml", cats_strings=["über", "да"]),
    ],
    tensor("text", T.STRING, ["batch"]),
    T.STRING,
    classlabels_strings=["\U0001F44D", "\U0001F44E"],
)
zip_map(
    "categories",
    [helper.make_node("OneHotEncoder", ["mood"], ["scores"], domain="ai.onnx.ml", cats_strings=["bad", "ok"], zeros=0)],
    tensor("mood", T.STRING, ["batch"]),
    T.INT64,
    classlabels_int64s=[0, 1],
)
save(
    "lookup",
    [helper.make_node("Gather", ["table", "ids"], ["rows"])],
    [tensor("ids", T.INT32, ["batch"])],
    [tensor("rows", T.FLOAT, ["batch"])],
    [numpy_helper.from_array(np.array([10, 20, 30], np.float32), "table")],
)
