# SPDX-License-Identifier: Apache-2.0
"""Compares real models in bfloat16 and in 32 bits on 500 varied inputs each, and prints a row of a table for each.

    compare_precisions.py FOLDER [REPOSITORY...]

FOLDER keeps the converted models. ONNX Runtime computes the 32 bits, and OpenVINO the 16, as in a node. The texts are
paragraphs of this machine's manual pages. The images are random crops of the photos of scikit-image and scikit-learn.
Needs a processor with bfloat16, and the Python of `deploy/bench serve`.
"""

import gzip
import json
import os
import random
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
from huggingface_hub import snapshot_download
from PIL import Image
from skimage import data
from sklearn.datasets import load_sample_images
from tokenizers import Tokenizer

INPUTS = 500
MIN_COSINE = 0.9999
SCORE_TOLERANCE = 0.01
MAX_TOKENS = 256
SIDE = 224
CONVERTER = Path(__file__).parents[2] / "node/cli/src/main/resources/convert/convert.py"
TASKS = {
    "sentence-transformers/all-MiniLM-L6-v2": "feature-extraction",
    "cross-encoder/ms-marco-MiniLM-L6-v2": "text-ranking",
    "distilbert/distilbert-base-uncased-finetuned-sst-2-english": "text-classification",
    "timm/resnet50.a1_in1k": "image-classification",
}

Tensors = dict[str, np.ndarray]


def read_paragraphs() -> list[str]:
    """Returns at most two paragraphs of each page, without the markup."""
    dice = random.Random(1)
    pages = sorted(page for page in Path("/usr/share/man").glob("man[1578]/*.gz") if not page.is_symlink())
    dice.shuffle(pages)
    found: dict[str, None] = {}
    for page in pages:
        pieces = re.split(r"(?m)^[.'].*$", gzip.decompress(page.read_bytes()).decode(errors="replace"))
        texts = [" ".join(re.sub(r"\\f.|\\\(..|\\[&*]|\\", "", piece).split()) for piece in pieces]
        texts = [text for text in texts if len(text.split()) > 4]
        found.update(dict.fromkeys(dice.sample(texts, min(2, len(texts)))))
        if len(found) >= INPUTS:
            return list(found)[:INPUTS]
    sys.exit(f"/usr/share/man has only {len(found)} paragraphs; install more manual pages")


def tokenize(model: Path, as_pairs: bool) -> Iterator[Tensors]:
    tokenizer = Tokenizer.from_file(str(model / "tokenizer.json"))
    tokenizer.no_padding()
    tokenizer.enable_truncation(MAX_TOKENS)
    texts = read_paragraphs()
    for index, text in enumerate(texts):
        # Every second query is taken from its own passage.
        query = " ".join(texts[index - index % 2].split()[2:8])
        tokens = tokenizer.encode(query, text) if as_pairs else tokenizer.encode(text)
        rows = {"input_ids": tokens.ids, "attention_mask": tokens.attention_mask, "token_type_ids": tokens.type_ids}
        yield {name: np.array([row]) for name, row in rows.items()}


def crop_photos(model: Path) -> Iterator[Tensors]:
    settings = json.loads((model / "preprocessor_config.json").read_text())
    names = "astronaut brick camera chelsea clock coffee coins retina rocket".split()
    arrays = [getattr(data, name)() for name in names] + [data.stereo_motorcycle()[0], *load_sample_images().images]
    photos = [Image.fromarray(array).convert("RGB") for array in arrays]
    dice = random.Random(1)
    for index in range(INPUTS):
        photo = photos[index % len(photos)]
        side = int(min(photo.size) * dice.uniform(0.4, 1))
        left, top = dice.randint(0, photo.width - side), dice.randint(0, photo.height - side)
        crop = photo.crop((left, top, left + side, top + side)).resize((SIDE, SIDE), Image.Resampling.BICUBIC)
        pixels = (np.asarray(crop) / 255 - settings["image_mean"]) / settings["image_std"]
        yield {"pixel_values": np.moveaxis(pixels, 2, 0)[np.newaxis].astype(np.float32, order="C")}


def convert(repository: str, folder: Path) -> Path:
    out = folder / repository.replace("/", "--")
    if not (out / "model/model.onnx").exists():
        source = snapshot_download(repository, allow_patterns=["*.json", "*.txt", "model.safetensors"])
        kind = "timm" if repository.startswith("timm/") else "transformers"
        subprocess.run([sys.executable, "-B", CONVERTER, kind, source, out], check=True, stdout=sys.stderr)
    return out / "model"


def run_both(file: Path, inputs: Iterator[Tensors]) -> Iterator[tuple[Any, Any]]:
    """Yields the first output with 32 bits and with 16."""
    os.environ["ORT_DISABLE_TELEMETRY"] = "1"
    # OpenVINO sends no usage data if this import fails.
    sys.modules["openvino_telemetry"] = None  # type: ignore[assignment]
    import onnxruntime
    import openvino

    core = openvino.Core()
    if "BF16" not in core.get_property("CPU", "OPTIMIZATION_CAPABILITIES"):
        sys.exit("this processor has no bfloat16")
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(file, options)
    graph = core.read_model(file)
    if graph.inputs[0].any_name == "pixel_values":
        graph.reshape([1, 3, SIDE, SIDE])
    settings = {"INFERENCE_PRECISION_HINT": "bf16", "INFERENCE_NUM_THREADS": 1, "ENABLE_CPU_PINNING": False}
    request = core.compile_model(graph, "CPU", settings).create_infer_request()
    for tensors in inputs:
        taken = {declared.name: tensors[declared.name] for declared in session.get_inputs()}
        yield session.run(None, taken)[0][0].astype(float), request.infer(taken)[0][0].astype(float)


def to_answer(task: str, output: Any) -> Any:
    if task == "feature-extraction":
        return output.mean(0) / np.linalg.norm(output.mean(0))
    # This ranker's score is its logit.
    return output if task == "text-ranking" else np.exp(output) / np.exp(output).sum()


def compare(repository: str, folder: Path) -> str:
    task = TASKS[repository]
    model = convert(repository, folder)
    inputs = crop_photos(model) if task == "image-classification" else tokenize(model, task == "text-ranking")
    pairs = [(to_answer(task, full), to_answer(task, half)) for full, half in run_both(model / "model.onnx", inputs)]
    if task == "feature-extraction":
        cosines = np.array([full @ half for full, half in pairs])
        worst, misses = f"a cosine of {cosines.min():.6f}", sum(~(cosines >= MIN_COSINE))
    else:
        changes = np.array([abs(full - half).max() for full, half in pairs])
        worst, misses = f"a score changes by {changes.max():.3f}", sum(~(changes <= SCORE_TOLERANCE))
    return f"| `{task}` | {repository.split('/')[1]} | {worst} | {misses} of {len(pairs)} |"


if __name__ == "__main__":
    for chosen in sys.argv[2:] or TASKS:
        print(compare(chosen, Path(sys.argv[1])), flush=True)
