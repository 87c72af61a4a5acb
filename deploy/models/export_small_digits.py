# SPDX-License-Identifier: Apache-2.0
"""Makes digits-small.onnx, the weak first model of a cascade. Needs scikit-learn and onnx.

The model averages each pair of rows and applies one linear layer. It trains on the images that
digits-test.json does not hold.
"""

import json
from pathlib import Path

import numpy as np
import onnx
from onnx import TensorProto, helper, numpy_helper
from sklearn.datasets import load_digits
from sklearn.linear_model import LogisticRegression

HERE = Path(__file__).parent


def pooled(images: np.ndarray) -> np.ndarray:
    return images.reshape(-1, 4, 2, 8).mean(axis=2).reshape(-1, 32) / 16


def main() -> None:
    test = json.loads((HERE / "digits-test.json").read_text())
    held_out = {tuple(image) for image in test["images"]}
    images, labels = load_digits(return_X_y=True)
    train = [tuple(image) not in held_out for image in images]
    fitted = LogisticRegression(C=30, max_iter=2000).fit(pooled(images[train]), labels[train])
    graph = helper.make_graph(
        [
            helper.make_node("AveragePool", ["pixels"], ["small"], kernel_shape=[2, 1], strides=[2, 1]),
            helper.make_node("Flatten", ["small"], ["row"]),
            helper.make_node("Gemm", ["row", "weights", "bias"], ["logits"], transB=1),
        ],
        "digits-small",
        [helper.make_tensor_value_info("pixels", TensorProto.FLOAT, ["batch", 1, 8, 8])],
        [helper.make_tensor_value_info("logits", TensorProto.FLOAT, ["batch", 10])],
        [
            numpy_helper.from_array(fitted.coef_.astype(np.float32), "weights"),
            numpy_helper.from_array(fitted.intercept_.astype(np.float32), "bias"),
        ],
    )
    model = helper.make_model(graph, ir_version=8, opset_imports=[helper.make_opsetid("", 13)])
    onnx.save(model, HERE / "digits-small.onnx")
    right = (fitted.predict(pooled(np.array(test["images"]))) == test["labels"]).sum()
    print(f"{right} of {len(test['labels'])} held-out images are right")


if __name__ == "__main__":
    main()
