# SPDX-License-Identifier: Apache-2.0
"""A KServe model with pre-processing of its own, for a node to attach.

With Python 3.13: pip install kserve==0.21.0 onnxruntime pillow
python deploy/models/kserve_digits.py --http_port 8080 &
rhizome engine add http://127.0.0.1:8080
rhizome infer own-digits --image deploy/models/seven.png
"""

import asyncio
import base64
import io
from pathlib import Path

import kserve
import numpy
import onnxruntime
from kserve.protocol.rest.server import RESTServer
from PIL import Image, ImageOps


class Digits(kserve.Model):
    def __init__(self) -> None:
        super().__init__("own-digits")
        self.session = onnxruntime.InferenceSession(Path(__file__).with_name("digits.onnx"))
        self.ready = True

    def get_input_types(self) -> list[dict]:
        return [{"name": "image", "datatype": "BYTES", "shape": [-1]}]

    def predict(self, request, headers=None, response_headers=None):
        # A node sends each image in Base64. So do the clients of /v1/models/own-digits:predict.
        first_protocol = isinstance(request, dict)
        images = [row["b64"] for row in request["instances"]] if first_protocol else request.inputs[0].data
        pixels = numpy.stack([prepare(base64.b64decode(image)) for image in images])
        digits = self.session.run(None, {"pixels": pixels})[0].argmax(axis=1).tolist()
        if first_protocol:
            return {"predictions": digits}
        output = kserve.InferOutput("digit", [len(digits)], "INT64", digits)
        return kserve.InferResponse(request.id or "", self.name, [output])


def prepare(file: bytes) -> numpy.ndarray:
    """Also takes dark ink on light paper, which a node's own steps cannot tell from light on dark."""
    image = Image.open(io.BytesIO(file)).convert("L").resize((8, 8), Image.Resampling.BILINEAR)
    if numpy.median(image) > 127:
        image = ImageOps.invert(image)
    return numpy.asarray(image, numpy.float32)[None] / 240


if __name__ == "__main__":
    server = kserve.ModelServer(enable_grpc=False)
    server.register_model(Digits())
    # ModelServer.start would listen on all addresses, without any key. Only the node should reach the model.
    rest = RESTServer("kserve.model_server:app", server.dataplane, server.model_repository_extension, server.http_port)
    rest.config.host = "127.0.0.1"
    asyncio.run(rest.start())
