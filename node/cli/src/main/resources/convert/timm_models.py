# SPDX-License-Identifier: Apache-2.0
"""Converts the image models of timm."""

import json
import math
from typing import Any

import samples
import timm
import torch
from job import IMAGE_TOLERANCE, Job
from networks import Network, to_classes

PILLOW_FILTERS = {"nearest": 0, "lanczos": 1, "bilinear": 2, "bicubic": 3}


def convert(job: Job) -> None:
    job.library = f"timm {timm.__version__}"
    model = timm.create_model(f"local-dir:{job.source}", pretrained=True).float().eval()
    settings = timm.data.resolve_model_data_config(model)
    output = "logits" if model.num_classes else "embedding"
    network = Network(model, ["pixel_values"], lambda net, tensors: {output: net(tensors["pixel_values"])})
    size = settings["input_size"]
    if size[0] == 3 and settings["crop_mode"] in ("center", "squash"):
        labels = read_labels(job, model) if model.num_classes else []
        describe_task(job, settings, labels)
        transform = timm.data.create_transform(**settings)
        for sample, file, image in samples.read_images(job):
            answer = network.answer({"pixel_values": transform(image)[None]})[output]
            expected = to_classes(answer, labels) if labels else {output: answer.numpy()}
            job.add_case({"image": [file]}, expected, IMAGE_TOLERANCE, sample)
    torch.manual_seed(1)
    for rows in (1, 3):
        network.record(job, {"pixel_values": torch.randn(rows, *size)})
    network.export(job, {"pixel_values": torch.randn(2, *size)}, [0])


def read_labels(job: Job, model: Any) -> list[str]:
    config = json.loads((job.source / "config.json").read_text(encoding="utf-8"))
    classes = range(model.num_classes)
    names = config.get("label_names")
    if isinstance(names, dict):
        names = [names.get(str(index), index) for index in classes]
    if names:
        descriptions = config.get("label_descriptions") or {}
        return [str(descriptions.get(name, name)) for name in names]
    subset = timm.data.infer_imagenet_subset(model)
    if subset:
        imagenet = timm.data.ImageNetInfo(subset)
        return [imagenet.index_to_description(index) for index in classes]
    return [f"LABEL_{index}" for index in classes]


def describe_task(job: Job, settings: dict[str, Any], labels: list[str]) -> None:
    """Writes timm's steps in the form of an image processor."""
    _, height, width = settings["input_size"]
    scaled = {"height": math.floor(height / settings["crop_pct"]), "width": math.floor(width / settings["crop_pct"])}
    keeps_ratio = settings["crop_mode"] == "center"
    processor = {
        "image_processor_type": "TimmImageProcessor",
        # Not "size", so that nodes of release 0.4 refuse the model. They would leave out the crop.
        "timm_size": {"shortest_edge": min(scaled.values())} if keeps_ratio else scaled,
        "crop_size": {"height": height, "width": width},
        "resample": PILLOW_FILTERS[settings["interpolation"]],
        "image_mean": settings["mean"],
        "image_std": settings["std"],
    }
    job.write_json("preprocessor_config.json", processor)
    architecture = "TimmForImageClassification" if labels else "TimmModel"
    job.write_json("config.json", {"architectures": [architecture], "id2label": dict(enumerate(labels))})
