# SPDX-License-Identifier: Apache-2.0
"""Writes small models with the tensors and metadata of YOLO exports. Run it in this directory; it needs onnx.

Each model has the same boxes for every image, and multiplies their scores by the brightest sample.
"""

import numpy as np
import onnx
from onnx import helper, numpy_helper

NAMES = {0: "person", 1: "it's a \\ \xa0 \U0001f408"}


def write(name, shape, rows, scores, dtype=np.float32, task="detect"):
    values = np.array([rows], dtype)
    is_score = np.zeros(values.shape, dtype)
    is_score[scores] = 1
    element = helper.np_dtype_to_tensor_dtype(values.dtype)
    graph = helper.make_graph(
        [
            helper.make_node("ReduceMax", ["images"], ["brightest"], keepdims=0),
            helper.make_node("Mul", ["scores", "brightest"], ["scaled"]),
            helper.make_node("Add", ["boxes", "scaled"], ["output0"]),
        ],
        name,
        [helper.make_tensor_value_info("images", element, shape)],
        [helper.make_tensor_value_info("output0", element, values.shape)],
        [
            numpy_helper.from_array(values * is_score, "scores"),
            numpy_helper.from_array(values * (1 - is_score), "boxes"),
        ],
    )
    model = helper.make_model(graph, opset_imports=[helper.make_opsetid("", 17)], ir_version=9)
    helper.set_model_props(model, {"task": task, "stride": "32", "imgsz": "[64, 64]", "names": repr(NAMES)})
    onnx.save_model(model, f"{name}.onnx")


# Centre, width, height and two scores: a person, the same again, another class there, and a doubtful person.
PROPOSALS = np.array(
    [[32, 32, 32, 16, 0.75, 0], [33, 32, 32, 16, 0.625, 0], [32, 32, 32, 16, 0.375, 0.5], [8, 24, 4, 4, 0.25, 0]]
).T
# Edges, score and class: the same result, and padding.
OBJECTS = [[16, 24, 48, 40, 0.5, 1], [16, 24, 48, 40, 0.75, 0], [0, 0, 0, 0, 0, 0]]

write("yolo", [1, 3, 64, 64], PROPOSALS, np.s_[:, 4:])
write("yolo_half", [1, 3, 64, 64], PROPOSALS, np.s_[:, 4:], np.float16)
write("yolo_objects", [1, 3, 64, 64], OBJECTS, np.s_[:, :, 4])
write("yolo_dynamic", ["batch", 3, "height", "width"], PROPOSALS, np.s_[:, 4:])
write("yolo_pose", [1, 3, 64, 64], PROPOSALS, np.s_[:, 4:], task="pose")
