# SPDX-License-Identifier: Apache-2.0
"""Writes the models and images of the race into a folder: prepare.py FOLDER. Uses nothing of Rhizome."""

import random
import shutil
import sys
from pathlib import Path

import numpy as np
import timm
import torch
import transformers
from huggingface_hub import hf_hub_download
from PIL import Image
from skimage import data
from torch.jit._trace import trace  # PyTorch 2.16 no longer exports it.

SAMPLES = 30


def write_models(folder: Path) -> None:
    for source, name in {"onnx/model.onnx": "minilm.onnx", "tokenizer.json": "minilm-tokenizer.json"}.items():
        shutil.copyfile(hf_hub_download("Xenova/all-MiniLM-L6-v2", source), folder / name)
    network = timm.create_model("resnet50.a1_in1k", pretrained=True).eval()
    example = (torch.rand(1, 3, 224, 224),)
    torch.save(network.state_dict(), folder / "resnet-weights.pth")
    trace(network, example, check_trace=False).save(str(folder / "resnet.pt"))
    torch.onnx.export(network, example, folder / "resnet.onnx", input_names=["pixels"])


def write_text_model(folder: Path, name: str, repository: str) -> None:
    tokenizer = transformers.AutoTokenizer.from_pretrained(repository)
    tokenizer.backend_tokenizer.save(str(folder / f"{name}-tokenizer.json"))
    network = transformers.AutoModelForSequenceClassification.from_pretrained(repository).eval()
    example = dict(tokenizer(["a short text", "another"], padding=True, return_tensors="pt"))
    shapes = {key: {0: torch.export.Dim.AUTO, 1: torch.export.Dim.AUTO} for key in example}
    torch.onnx.export(network, (), folder / f"{name}.onnx", kwargs=example, dynamic_shapes=shapes)


def write_vit(folder: Path) -> None:
    network = transformers.AutoModelForImageClassification.from_pretrained("google/vit-base-patch16-224").eval()
    torch.onnx.export(network, (torch.rand(1, 3, 224, 224),), folder / "vit.onnx", input_names=["pixels"])


def write_photo(file: Path, size: tuple[int, int]) -> None:
    """An enlarged photo is smooth and decodes too quickly, so it gets the noise of a sensor."""
    smooth = np.array(Image.fromarray(data.coffee()).resize(size), np.int16)
    noise = np.random.default_rng(0).integers(-6, 7, smooth.shape, np.int16)
    Image.fromarray(np.clip(smooth + noise, 0, 255).astype(np.uint8)).save(file, quality=90)


def write_samples(folder: Path) -> None:
    """Writes crops of other photos than that of the race, to calibrate the model with 8 bits."""
    folder.mkdir(exist_ok=True)
    # Each shows a class of ImageNet. For other photos, the best class is a matter of chance.
    photos = [data.chelsea(), data.stereo_motorcycle()[0], data.camera()]
    margins = random.Random(0)
    for number in range(SAMPLES):
        photo = Image.fromarray(photos[number % len(photos)]).convert("RGB")
        left, top, right, bottom = (margins.randrange(photo.height // 8) for _ in range(4))
        photo.crop((left, top, photo.width - right, photo.height - bottom)).save(folder / f"{number:02}.jpg")


if __name__ == "__main__":
    target = Path(sys.argv[1])
    write_models(target)
    write_text_model(target, "ranker", "cross-encoder/ms-marco-MiniLM-L6-v2")
    write_text_model(target, "distilbert", "distilbert/distilbert-base-uncased-finetuned-sst-2-english")
    write_vit(target)
    write_photo(target / "small.jpg", (450, 300))
    write_photo(target / "photo.jpg", (1920, 1080))
    write_photo(target / "phone.jpg", (4000, 3000))
    write_samples(target / "samples")
