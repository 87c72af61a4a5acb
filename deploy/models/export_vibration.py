# SPDX-License-Identifier: Apache-2.0
"""Makes a model that scores how far a machine's readings are from its healthy ones. Needs numpy and onnx.

The input `readings` has a row for each reading. The output `score` is its Mahalanobis distance: the
number of standard deviations from the healthy mean, allowing for how the columns vary together.
"""

import argparse

import numpy as np
import onnx
from onnx import TensorProto, helper, numpy_helper


def simulated_motor() -> np.ndarray:
    """Returns rms and peak in mm/s, and the temperature in degrees Celsius. All rise with the load."""
    random = np.random.default_rng(7)
    load = random.normal(size=(2000, 1))
    return [2.0, 3.0, 45.0] + load * [0.3, 0.45, 3.0] + random.normal(size=(2000, 3)) * [0.1, 0.2, 1.5]


def to_model(healthy: np.ndarray) -> onnx.ModelProto:
    whitening = np.linalg.inv(np.linalg.cholesky(np.atleast_2d(np.cov(healthy.T)))).T
    graph = helper.make_graph(
        [
            helper.make_node("Sub", ["readings", "mean"], ["centred"]),
            helper.make_node("MatMul", ["centred", "whitening"], ["whitened"]),
            helper.make_node("ReduceL2", ["whitened"], ["score"], axes=[1]),
        ],
        "vibration",
        [helper.make_tensor_value_info("readings", TensorProto.FLOAT, ["batch", healthy.shape[1]])],
        [helper.make_tensor_value_info("score", TensorProto.FLOAT, ["batch", 1])],
        [
            numpy_helper.from_array(healthy.mean(axis=0).astype(np.float32), "mean"),
            numpy_helper.from_array(whitening.astype(np.float32), "whitening"),
        ],
    )
    return helper.make_model(graph, ir_version=8, opset_imports=[helper.make_opsetid("", 13)])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("output", help="the ONNX file to write")
    parser.add_argument("--healthy", help="a CSV file of healthy readings, with a header; default: a simulated motor")
    arguments = parser.parse_args()
    try:
        file = arguments.healthy
        model = to_model(np.loadtxt(file, delimiter=",", skiprows=1, ndmin=2) if file else simulated_motor())
    except (OSError, ValueError, np.linalg.LinAlgError) as error:
        parser.error(f"--healthy needs rows of numbers whose columns vary and do not repeat each other: {error}")
    onnx.save(model, arguments.output)


if __name__ == "__main__":
    main()
