# SPDX-License-Identifier: Apache-2.0
"""Converts CLIP and SigLIP, which have one encoder for texts and one for images, to one ONNX file.

The file takes tokens and pixels. It runs only the encoder of texts if the images have a single pixel, and only the
encoder of images otherwise. TextImageEmbedding.java fills the other input with a placeholder.
"""

import json
import shutil
from pathlib import Path
from typing import Any

import numpy
import onnx
import samples
import torch
import transformers
from job import IMAGE_TOLERANCE, Job, UnsupportedError
from networks import Network
from onnx import helper, numpy_helper
from onnx_files import MAX_EMBEDDED_BYTES

ARCHITECTURES = ["CLIPModel", "SiglipModel"]
OUTPUT = "embedding"


def convert(job: Job, model: Any, tokenizer: Any) -> None:
    # Nodes resize as Pillow does.
    processor = transformers.AutoImageProcessor.from_pretrained(
        job.source, trust_remote_code=job.trusts_code, backend="pil"
    )
    limit = min(tokenizer.model_max_length, model.config.text_config.max_position_embeddings)
    # SigLIP pools the last position, and was trained with texts that are padded to the limit.
    is_padded = type(model).__name__ == "SiglipModel"

    def tokenize(text: str) -> Any:
        padding = "max_length" if is_padded else False
        return tokenizer(text, padding=padding, truncation=True, max_length=limit, return_tensors="pt")["input_ids"]

    save_tokenizer(job, tokenizer)
    tokens = tokenize(samples.QUESTION)
    pixels = processor(images=samples.draw_image(samples.IMAGE_SIZES[0]), return_tensors="pt")["pixel_values"]
    with torch.no_grad():
        for sample, texts in samples.read_texts(job):
            vectors = model_answers(model, [tokenize(text) for text in texts], pixels)
            job.add_case({"text": texts}, {OUTPUT: vectors}, sample=sample)
        for sample, file, image in samples.read_images(job):
            prepared = processor(images=image, return_tensors="pt")["pixel_values"]
            vectors = model(input_ids=tokens, pixel_values=prepared).image_embeds.numpy()
            job.add_case({"image": [file]}, {OUTPUT: vectors}, IMAGE_TOLERANCE, sample)

    texts_job = export(job, model.text_model, getattr(model, "text_projection", None), "input_ids", tokens, is_padded)
    images_job = export(job, model.vision_model, getattr(model, "visual_projection", None), "pixel_values", pixels)
    join(texts_job.onnx_file, images_job.onnx_file, job.onnx_file)
    if texts_job.fused_file.exists() or images_job.fused_file.exists():
        job.fused_file.parent.mkdir(exist_ok=True)
        fused = [one.fused_file if one.fused_file.exists() else one.onnx_file for one in (texts_job, images_job)]
        join(fused[0], fused[1], job.fused_file)
    for part in (texts_job, images_job):
        job.notes += part.notes
        shutil.rmtree(part.folder.parent)


def model_answers(model: Any, rows: list[Any], pixels: Any) -> Any:
    return torch.cat([model(input_ids=tokens, pixel_values=pixels).text_embeds for tokens in rows]).numpy()


def save_tokenizer(job: Job, tokenizer: Any) -> None:
    """SigLIP's tokenizer does not write the file that nodes read, but its repositories have one."""
    tokenizer.save_pretrained(job.folder)
    name = "tokenizer.json"
    if (job.folder / name).exists():
        return
    if not (job.source / name).exists():
        raise UnsupportedError(f"it has no {name}; copy that file from the original model into the folder")
    saved = json.loads((job.source / name).read_bytes())
    # The library drops all ASCII punctuation, but the published file keeps "/", "<" and ">".
    drop = {"type": "Replace", "pattern": {"Regex": r"[!-/:-@\[-`{-~]"}, "content": ""}
    if hasattr(tokenizer, "remove_punctuation"):
        saved["normalizer"] = {"type": "Sequence", "normalizers": [drop, *filter(None, [saved.get("normalizer")])]}
    job.write_json(name, saved)


def export(job: Job, encoder: Any, projection: Any, name: str, example: Any, is_fixed: bool = True) -> Job:
    """Exports one encoder into a folder of its own, and returns the job of that folder."""
    part = Job(job.source, job.folder.with_name(name), job.trusts_code, job.takes_any_version)
    modules = torch.nn.ModuleList([encoder, projection or torch.nn.Identity()]).eval()
    network = Network(modules, [name], lambda both, tensors: {"vector": both[1](both[0](**tensors).pooler_output)})
    network.export(part, {name: torch.cat([example, example])}, [0] if is_fixed else [0, 1])
    return part


def join(texts_file: Path, images_file: Path, file: Path) -> None:
    """Writes a graph that has each encoder as a branch. The weights stay in the main graph."""
    parts = [onnx.load(one) for one in (texts_file, images_file)]
    tokens = describe(parts[0].graph.input[0], "input_ids")
    pixels = helper.make_tensor_value_info("pixel_values", onnx.TensorProto.FLOAT, ["rows", 3, "height", "width"])
    output = describe(parts[0].graph.output[0], OUTPUT)
    branches = []
    for part, given in zip(parts, (tokens, pixels), strict=True):
        graph = onnx.compose.add_prefix_graph(part.graph, given.name + "/", inplace=True)
        first = helper.make_node("Identity", [given.name], [graph.input[0].name])
        branches.append(helper.make_graph([first, *graph.node], given.name, [], graph.output))
    nodes = [
        helper.make_node("Shape", [pixels.name], ["height"], start=2, end=3),
        helper.make_node("Equal", ["height", "one"], ["has_texts"]),
        helper.make_node("If", ["has_texts"], [OUTPUT], then_branch=branches[0], else_branch=branches[1]),
    ]
    graph = helper.make_graph(nodes, "model", [tokens, pixels], [output])
    opsets = {opset.domain: opset for part in parts for opset in part.opset_import}
    model = helper.make_model(graph, opset_imports=list(opsets.values()), ir_version=parts[0].ir_version)
    model.graph.initializer.append(numpy_helper.from_array(numpy.array([1], numpy.int64), "one"))
    for part in parts:
        model.graph.initializer.extend(part.graph.initializer)
    is_large = sum(len(weight.raw_data) for weight in model.graph.initializer) > MAX_EMBEDDED_BYTES
    onnx.save(model, file, save_as_external_data=is_large, location=file.name + ".data")


def describe(value: Any, name: str) -> Any:
    """Returns a matrix of the joined graph, with the type and the width that it has in an encoder's file."""
    tensor = value.type.tensor_type
    return helper.make_tensor_value_info(name, tensor.elem_type, ["rows", tensor.shape.dim[1].dim_value or "tokens"])
