# SPDX-License-Identifier: Apache-2.0
"""Compares fused and 8-bit networks with PyTorch. Needs the packages of networks.txt and onnx.txt."""

import collections
import io
import string
import tempfile
import unittest
import zipfile
from pathlib import Path
from typing import Any
from unittest import mock

import exported_programs
import int8
import numpy
import onnx
import onnxruntime
import text_image_models
import tokenizers
import torch
import transformer_models
import transformers
from job import Job, UnsupportedError
from networks import Network, Tensors, to_arrays
from torch import nn

SIZES = {"hidden_size": 64, "num_attention_heads": 4, "num_hidden_layers": 1, "intermediate_size": 128}


def run(file: Path, tensors: Tensors) -> Any:
    return onnxruntime.InferenceSession(file).run(None, to_arrays(tensors))[0]


def count_operators(file: Path) -> collections.Counter[str]:
    return collections.Counter(node.op_type for node in onnx.load(file).graph.node)


def draw_tokens(rows: int, length: int) -> Tensors:
    mask = torch.ones(rows, length, dtype=torch.int64)
    mask[0, -2:] = 0
    return {"input_ids": torch.randint(3, 500, (rows, length)), "attention_mask": mask}


def draw_pixels(rows: int, _length: int) -> Tensors:
    return {"pixel_values": torch.randn(rows, 3, 32, 32)}


class NetworksTest(unittest.TestCase):
    def setUp(self) -> None:
        torch.manual_seed(1)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def new_job(self, source: Path, samples: Path | None = None) -> Job:
        return Job(source, Path(tempfile.mkdtemp(dir=self.folder)), True, False, samples)

    def assert_quantizes(self, file: Path, network: Network, draw: Any) -> None:
        recorder = self.new_job(file)
        network.record(recorder, draw(16, 9))
        job = self.new_job(file, recorder.folder.with_name("cases"))
        int8.convert(job)

        tensors = draw(3, 11)
        right, given = network.answer(tensors)["y"].numpy(), run(job.onnx_file, tensors)
        self.assertLess(numpy.linalg.norm(given - right), 0.1 * numpy.linalg.norm(right - right.mean(0)))
        others = {name: torch.cat([tensors[name][:1], other]) for name, other in draw(2, 11).items()}
        numpy.testing.assert_array_equal(run(job.onnx_file, others)[0], given[0])
        self.assertLess(job.onnx_file.stat().st_size, 0.5 * file.stat().st_size)
        with self.assertRaisesRegex(UnsupportedError, "quantized already"):
            int8.convert(self.new_job(job.onnx_file))

    def test_transformers_are_fused_and_quantized(self) -> None:
        for kind, draw, variable, settings in [
            ("bert", draw_tokens, [0, 1], {"vocab_size": 500}),
            ("mpnet", draw_tokens, [0, 1], {"vocab_size": 500}),
            ("vit", draw_pixels, [0], {"image_size": 32, "patch_size": 4}),
        ]:
            with self.subTest(kind):
                config = transformers.AutoConfig.for_model(kind, **SIZES, **settings)
                model = transformers.AutoModel.from_config(config, attn_implementation="eager").eval()
                for weight in model.parameters():
                    # A new model's biases are zero, and its attention is nearly even.
                    weight.data += 0.1 * torch.randn_like(weight)
                tensors = draw(3, 11)
                network = Network(model, list(tensors), lambda net, given: {"y": net(**given)[0]})
                job = self.new_job(self.folder)
                network.export(job, draw(2, 7), variable)

                operators = count_operators(job.fused_file)
                self.assertEqual([operators[name] for name in ("Attention", "Gelu", "Softmax", "Erf")], [1, 1, 0, 0])
                numpy.testing.assert_allclose(run(job.fused_file, tensors), network.answer(tensors)["y"], atol=1e-4)
                self.assert_quantizes(job.fused_file, network, draw)

    def test_convolutions_are_quantized(self) -> None:
        model = nn.Sequential(
            *(nn.Conv2d(3, 32, 3), nn.ReLU(), nn.Conv2d(32, 64, 3, groups=2, bias=False), nn.ReLU6(), nn.MaxPool2d(2)),
            *(nn.Conv2d(64, 64, 3, groups=64), nn.Conv2d(64, 64, 3)),
        ).eval()
        network = Network(model, ["pixel_values"], lambda net, given: {"y": net(given["pixel_values"])})
        job = self.new_job(self.folder)
        network.export(job, draw_pixels(2, 0), [0])

        self.assertFalse(job.fused_file.exists())
        self.assert_quantizes(job.onnx_file, network, draw_pixels)

    def test_clip_becomes_one_file_that_embeds_texts_or_images(self) -> None:
        letters = [letter + end for end in ("", "</w>") for letter in string.ascii_lowercase]
        vocabulary = {word: i for i, word in enumerate([*letters, "<|startoftext|>", "<|endoftext|>"])}
        text = {**SIZES, "vocab_size": len(vocabulary), "bos_token_id": len(letters), "eos_token_id": len(letters) + 1}
        config = transformers.CLIPConfig(text_config=text, vision_config=SIZES, projection_dim=16)
        model, tokenizer = transformers.CLIPModel(config).eval(), transformers.CLIPTokenizer(vocabulary, [])
        job = self.new_job(self.folder / "clip")
        for part in (model, tokenizer, transformers.CLIPImageProcessor()):
            part.save_pretrained(job.source)

        transformer_models.convert(job)

        tokens, pixels = tokenizer(["a cat"], return_tensors="pt")["input_ids"], torch.randn(2, 3, 224, 224)
        right = model(input_ids=tokens, pixel_values=pixels)
        for images, vectors in [(torch.zeros(1, 3, 1, 1), right.text_embeds), (pixels, right.image_embeds)]:
            given = run(job.onnx_file, {"input_ids": tokens, "pixel_values": images})
            unit = given / numpy.linalg.norm(given, axis=1, keepdims=True)
            numpy.testing.assert_allclose(unit, vectors.detach(), atol=1e-5)

    def test_the_tokenizer_of_siglip_drops_all_punctuation(self) -> None:
        job = self.new_job(self.folder)
        tokenizers.Tokenizer(tokenizers.models.BPE()).save(str(job.source / "tokenizer.json"))

        text_image_models.save_tokenizer(job, mock.Mock(spec=["save_pretrained", "remove_punctuation"]))

        saved = tokenizers.Tokenizer.from_file(str(job.folder / "tokenizer.json"))
        self.assertEqual(saved.normalizer.normalize_str(f"24/7 <b>{string.punctuation}"), "247 b")

    def test_a_program_that_names_a_gpu_is_converted(self) -> None:
        model, example, saved = nn.Linear(4, 3).eval(), torch.randn(2, 4), io.BytesIO()
        with mock.patch("torch.serialization.location_tag", lambda _: "cuda:0"):
            torch.export.save(torch.export.export(model, (example,)), saved)
        job = self.new_job(self.folder / "gpu.pt2")
        with zipfile.ZipFile(saved) as source, zipfile.ZipFile(job.source, "w") as target:
            for name in source.namelist():
                target.writestr(name, source.read(name).replace(b'"cpu", "index": null', b'"cuda", "index": 0'))
        self.assertIn(b'"cuda"', job.source.read_bytes())

        exported_programs.convert(job)

        numpy.testing.assert_allclose(run(job.onnx_file, {"input": example}), model(example).detach(), atol=1e-5)


if __name__ == "__main__":
    unittest.main()
