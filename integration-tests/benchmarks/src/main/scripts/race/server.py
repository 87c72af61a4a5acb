# SPDX-License-Identifier: Apache-2.0
"""The node's rival: ResNet-50 and MiniLM behind FastAPI, with the files of prepare.py and the libraries' defaults."""

import argparse
import os
import sys
from collections.abc import Callable
from functools import cache
from io import BytesIO
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import Any

import numpy as np
import orjson
import uvicorn
from fastapi import FastAPI, Request, Response
from fastapi.concurrency import run_in_threadpool
from PIL import Image
from tokenizers import Tokenizer

Tensors = dict[str, np.ndarray]
Network = Callable[[Tensors], np.ndarray]

# From the models' cards.
RESIZED_SIDE = 235
CROPPED_SIDE = 224
MEAN = 255 * np.array([0.485, 0.456, 0.406], np.float32).reshape(3, 1, 1)
DEVIATION = 255 * np.array([0.229, 0.224, 0.225], np.float32).reshape(3, 1, 1)
MAX_TOKENS = 256

# Small batches of similar lengths need little padding.
TEXTS_IN_BATCH = 8


def open_onnxruntime(model: Path) -> Network:
    os.environ["ORT_DISABLE_TELEMETRY"] = "1"
    from onnxruntime import InferenceSession

    session = InferenceSession(f"{model}.onnx")
    return lambda tensors: session.run(None, tensors)[0]


def open_openvino(model: Path) -> Network:
    # OpenVINO sends no usage data if this import fails.
    sys.modules["openvino_telemetry"] = None  # type: ignore[assignment]
    from openvino import Core

    # On some processors the default is 16 bits, which gives other answers.
    compiled = Core().compile_model(f"{model}.onnx", "CPU", {"INFERENCE_PRECISION_HINT": "f32"})
    idle: SimpleQueue[Any] = SimpleQueue()

    def infer(tensors: Tensors) -> np.ndarray:
        try:
            request = idle.get_nowait()
        except Empty:
            request = compiled.create_infer_request()
        output = request.infer(tensors)[0]
        idle.put(request)
        return output

    return infer


def open_pytorch(model: Path) -> Network:
    import timm
    import torch

    module = timm.create_model("resnet50").eval()
    module.load_state_dict(torch.load(f"{model}-weights.pth"))

    def infer(tensors: Tensors) -> np.ndarray:
        with torch.inference_mode():
            return module(torch.from_numpy(tensors["pixels"])).numpy()

    return infer


RUNTIMES = {"onnxruntime": open_onnxruntime, "openvino": open_openvino, "pytorch": open_pytorch}


def classify(network: Network, jpeg: bytes) -> list[dict[str, Any]]:
    """Returns the five likeliest classes."""
    image: Image.Image = Image.open(BytesIO(jpeg))
    if image.mode != "RGB":
        image = image.convert("RGB")
    width, height = (side * RESIZED_SIDE // min(image.size) for side in image.size)
    x, y = (round((side - CROPPED_SIDE) / 2) for side in (width, height))
    resized = np.asarray(image.resize((width, height), Image.Resampling.BICUBIC))
    planes = np.moveaxis(resized[y : y + CROPPED_SIDE, x : x + CROPPED_SIDE], 2, 0).astype(np.float32, order="C")
    logits = network({"pixels": ((planes - MEAN) / DEVIATION)[np.newaxis]})[0]
    scores = np.exp(logits - logits.max())
    return [{"class": best, "score": scores[best] / scores.sum()} for best in np.argsort(-scores)[:5]]


def embed(network: Network, tokenizer: Tokenizer, texts: list[str]) -> list[dict[str, Any]]:
    """Returns the normalized mean of each text's token vectors."""
    tokens = [tokenizer.encode(text).ids for text in texts]
    answers: list[dict[str, Any]] = [{} for _ in texts]
    waiting = sorted(zip(tokens, answers, strict=True), key=lambda pair: -len(pair[0]))
    while waiting:
        batch, waiting = waiting[:TEXTS_IN_BATCH], waiting[TEXTS_IN_BATCH:]
        ids, mask, types = np.zeros((3, len(batch), len(batch[0][0])), np.int64)
        for row, (text, _) in enumerate(batch):
            ids[row, : len(text)] = text
            mask[row, : len(text)] = 1
        states = network({"input_ids": ids, "attention_mask": mask, "token_type_ids": types})
        for state, (text, answer) in zip(states, batch, strict=True):
            total = state[: len(text)].sum(axis=0)
            answer["embedding"] = total / np.sqrt(total @ total)
    return answers


def respond(data: list[dict[str, Any]]) -> Response:
    return Response(orjson.dumps({"data": data}, option=orjson.OPT_SERIALIZE_NUMPY), media_type="application/json")


def create_app(runtime: str, folder: Path) -> FastAPI:
    app = FastAPI()
    network = cache(lambda name: RUNTIMES[runtime](folder / name))
    tokenizer = Tokenizer.from_file(str(folder / "minilm-tokenizer.json"))
    tokenizer.no_padding()
    tokenizer.enable_truncation(MAX_TOKENS)

    @app.get("/health")
    def get_health() -> Response:
        return Response()

    @app.post("/classes")
    async def post_image(request: Request) -> Response:
        return respond(await run_in_threadpool(classify, network("resnet"), await request.body()))

    @app.post("/v1/embeddings")
    async def post_texts(request: Request) -> Response:
        texts = orjson.loads(await request.body())["input"]
        return respond(await run_in_threadpool(embed, network("minilm"), tokenizer, texts))

    return app


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runtime", choices=RUNTIMES)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--host", required=True)
    parser.add_argument("--port", type=int, required=True)
    options = parser.parse_args()
    uvicorn.run(create_app(options.runtime, options.folder), host=options.host, port=options.port, access_log=False)
