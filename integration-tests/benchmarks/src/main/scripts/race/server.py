# SPDX-License-Identifier: Apache-2.0
"""The node's rival: real models behind FastAPI, with the files of prepare.py and the libraries' defaults."""

import argparse
import os
import sys
from collections.abc import Callable, Iterator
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
    names = [declared.name for declared in session.get_inputs()]
    return lambda tensors: session.run(None, {name: tensors[name] for name in names})[0]


def open_openvino(model: Path) -> Network:
    # OpenVINO sends no usage data if this import fails.
    sys.modules["openvino_telemetry"] = None  # type: ignore[assignment]
    from openvino import Core

    # Its default is bfloat16, if the processor has that.
    compiled = Core().compile_model(f"{model}.onnx", "CPU")
    names = [declared.any_name for declared in compiled.inputs]
    idle: SimpleQueue[Any] = SimpleQueue()

    def infer(tensors: Tensors) -> np.ndarray:
        try:
            request = idle.get_nowait()
        except Empty:
            request = compiled.create_infer_request()
        output = request.infer({name: tensors[name] for name in names})[0]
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


def likeliest(logits: np.ndarray) -> list[dict[str, Any]]:
    scores = np.exp(logits - logits.max())
    return [{"class": best, "score": scores[best] / scores.sum()} for best in np.argsort(-scores)[:5]]


def open_image(jpeg: bytes) -> Image.Image:
    image: Image.Image = Image.open(BytesIO(jpeg))
    return image if image.mode == "RGB" else image.convert("RGB")


def classify_with_vit(network: Network, jpeg: bytes) -> list[dict[str, Any]]:
    resized = np.asarray(open_image(jpeg).resize((CROPPED_SIDE, CROPPED_SIDE), Image.Resampling.BILINEAR))
    planes = np.moveaxis(resized, 2, 0).astype(np.float32, order="C")
    return likeliest(network({"pixels": (planes / 127.5 - 1)[np.newaxis]})[0])


def classify_with_resnet(network: Network, jpeg: bytes) -> list[dict[str, Any]]:
    image = open_image(jpeg)
    width, height = (side * RESIZED_SIDE // min(image.size) for side in image.size)
    x, y = (round((side - CROPPED_SIDE) / 2) for side in (width, height))
    resized = np.asarray(image.resize((width, height), Image.Resampling.BICUBIC))
    planes = np.moveaxis(resized[y : y + CROPPED_SIDE, x : x + CROPPED_SIDE], 2, 0).astype(np.float32, order="C")
    return likeliest(network({"pixels": ((planes - MEAN) / DEVIATION)[np.newaxis]})[0])


def run_texts(network: Network, tokenizer: Tokenizer, texts: list[Any]) -> Iterator[tuple[int, int, np.ndarray]]:
    """Yields the index, the number of tokens and the output of each text or pair of texts."""
    waiting = sorted(enumerate(tokenizer.encode_batch(texts)), key=lambda pair: -len(pair[1]))
    while waiting:
        batch, waiting = waiting[:TEXTS_IN_BATCH], waiting[TEXTS_IN_BATCH:]
        ids, mask, types = np.zeros((3, len(batch), len(batch[0][1])), np.int64)
        for row, (_, text) in enumerate(batch):
            ids[row, : len(text)] = text.ids
            mask[row, : len(text)] = 1
            types[row, : len(text)] = text.type_ids
        outputs = network({"input_ids": ids, "attention_mask": mask, "token_type_ids": types})
        for output, (index, text) in zip(outputs, batch, strict=True):
            yield index, len(text), output


def embed(network: Network, tokenizer: Tokenizer, body: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns the normalized mean of each text's token vectors."""
    answers: list[dict[str, Any]] = [{} for _ in body["input"]]
    for index, tokens, states in run_texts(network, tokenizer, body["input"]):
        total = states[:tokens].sum(axis=0)
        answers[index]["embedding"] = total / np.sqrt(total @ total)
    return answers


def rank(network: Network, tokenizer: Tokenizer, body: dict[str, Any]) -> list[dict[str, Any]]:
    pairs = [(body["query"], text) for text in body["documents"]]
    scores = [{"index": index, "logit": float(logits[0])} for index, _, logits in run_texts(network, tokenizer, pairs)]
    return sorted(scores, key=lambda score: -score["logit"])


def label(network: Network, tokenizer: Tokenizer, body: dict[str, Any]) -> list[dict[str, Any]]:
    ((_, _, logits),) = run_texts(network, tokenizer, body["inputs"][0]["data"])
    return likeliest(logits)


def respond(data: list[dict[str, Any]]) -> Response:
    return Response(orjson.dumps({"data": data}, option=orjson.OPT_SERIALIZE_NUMPY), media_type="application/json")


def create_app(runtime: str, folder: Path) -> FastAPI:
    app = FastAPI()
    network = cache(lambda name: RUNTIMES[runtime](folder / name))

    @cache
    def tokenizer(name: str) -> Tokenizer:
        loaded = Tokenizer.from_file(str(folder / f"{name}-tokenizer.json"))
        loaded.no_padding()
        loaded.enable_truncation(MAX_TOKENS)
        return loaded

    async def answer_texts(task: Callable[..., list[dict[str, Any]]], name: str, request: Request) -> Response:
        body = orjson.loads(await request.body())
        return respond(await run_in_threadpool(task, network(name), tokenizer(name), body))

    @app.get("/health")
    def get_health() -> Response:
        return Response()

    @app.post("/classes/{name}")
    async def post_image(name: str, request: Request) -> Response:
        classify = classify_with_vit if name == "vit" else classify_with_resnet
        return respond(await run_in_threadpool(classify, network(name), await request.body()))

    @app.post("/v1/embeddings")
    async def post_texts(request: Request) -> Response:
        return await answer_texts(embed, "minilm", request)

    @app.post("/v1/rerank")
    async def post_passages(request: Request) -> Response:
        return await answer_texts(rank, "ranker", request)

    @app.post("/v2/models/distilbert/infer")
    async def post_sentence(request: Request) -> Response:
        return await answer_texts(label, "distilbert", request)

    return app


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runtime", choices=RUNTIMES)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--host", required=True)
    parser.add_argument("--port", type=int, required=True)
    options = parser.parse_args()
    uvicorn.run(create_app(options.runtime, options.folder), host=options.host, port=options.port, access_log=False)
