# SPDX-License-Identifier: Apache-2.0
"""Sends the messages of Frigate 0.18's zmq detector to ENDPOINT, whose model is the tests' yolo.onnx."""

import json
import sys

import numpy as np
import zmq

socket = zmq.Context().socket(zmq.REQ)
socket.rcvtimeo = 30_000
socket.linger = 0
socket.connect(sys.argv[1])


def ask(header, *more):
    socket.send_multipart([json.dumps(header).encode(), *more])
    first, *rest = socket.recv_multipart()
    return json.loads(first), rest


def detect(frame):
    header, rest = ask({"shape": frame.shape, "dtype": frame.dtype.name, "model_type": "ssd"}, frame.tobytes())
    return header.get("error"), np.frombuffer(rest[0], header["dtype"]).reshape(header["shape"])


assert ask({"model_request": True, "model_name": "any.onnx"}) == ({"model_available": True, "model_loaded": True}, [])
assert not ask({"model_data": True, "model_name": "any.onnx"}, b"weights")[0]["model_saved"]

error, table = detect(np.zeros((1, 8, 8, 3), np.int64))
assert "int64" in error and not table.any(), error

# The model's second object has a label that COCO lacks.
expected = np.zeros((20, 6))
expected[0] = [0, 0.75, 24 / 64, 16 / 64, 40 / 64, 48 / 64]
for white in np.full((1, 320, 320, 3), 255, np.uint8), np.ones((1, 3, 640, 640), np.float32):
    error, table = detect(white)
    assert error is None, error
    np.testing.assert_allclose(table, expected, atol=0.01)
