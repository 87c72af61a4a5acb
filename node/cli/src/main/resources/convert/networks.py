# SPDX-License-Identifier: Apache-2.0
"""Exports PyTorch networks, and records their answers."""

import shutil
import traceback
from collections.abc import Callable
from typing import Any

import fusion
import torch
from job import Job
from onnx_files import MAX_EMBEDDED_BYTES

# ONNX Runtime has this operator set for CPUs and for CUDA.
OPSET = 18
TOP_CLASSES = 5

Tensors = dict[str, Any]


class Network(torch.nn.Module):
    """A model as its ONNX file shows it: a function from named tensors to named tensors."""

    def __init__(self, model: Any, inputs: list[str], call: Callable[[Any, Tensors], Tensors]) -> None:
        super().__init__()
        self.model = model
        self.inputs = inputs
        self.call = call
        # The module of an exported program refuses eval(), so each converter sets the mode of its model.
        self.training = False

    def answer(self, tensors: Tensors) -> Tensors:
        with torch.no_grad():
            return self.call(self.model, {name: tensors[name] for name in self.inputs})

    def forward(self, tensors: list[Any]) -> tuple[Any, ...]:
        return tuple(self.call(self.model, dict(zip(self.inputs, tensors, strict=True))).values())

    def record(self, job: Job, tensors: Tensors) -> None:
        job.add_case(to_arrays({name: tensors[name] for name in self.inputs}), to_arrays(self.answer(tensors)))

    def export(self, job: Job, example: Tensors, variable: list[int]) -> None:
        """Exports for any size of the `variable` dimensions. The example needs at least 2 in each of them."""
        record_samples(job, self.inputs, self.answer)
        shapes = [{axis: torch.export.Dim.AUTO for axis in variable} for _ in self.inputs]
        arguments = ([example[name].clone() for name in self.inputs],)
        write_onnx(job, self, self.inputs, list(self.answer(example)), args=arguments, dynamic_shapes=(shapes,))


def write_onnx(job: Job, model: Any, inputs: list[str], outputs: list[str], **arguments: Any) -> None:
    program = torch.onnx.export(
        model, input_names=inputs, output_names=outputs, opset_version=OPSET, dynamo=True, verbose=False, **arguments
    )
    for node in program.model.graph.all_nodes():
        # The stack traces would carry this machine's paths to every node.
        node.metadata_props.clear()
    weight_bytes = sum(weight.numel() * weight.element_size() for weight in model.parameters())
    program.save(job.onnx_file, external_data=weight_bytes > MAX_EMBEDDED_BYTES)
    job.fused_file.parent.mkdir(exist_ok=True)
    try:
        fusion.fuse(job.onnx_file, job.fused_file)
    except Exception as error:
        # A full disk, for example, need not end a conversion that has its plain graph.
        traceback.print_exc()
        shutil.rmtree(job.fused_file.parent)
        job.notes.append(f"the plain graph is kept, because fusing it failed: {error!r}")


def record_samples(job: Job, inputs: list[str], answer: Callable[[Tensors], Tensors]) -> None:
    """Records the answers for those of the user's samples that are the network's own tensors."""
    for sample, arrays in job.read_samples(*inputs):
        if not any(isinstance(array, bytes) for array in arrays.values()):
            outputs = answer({name: torch.tensor(array) for name, array in arrays.items()})
            job.add_case(arrays, to_arrays(outputs), sample=sample)


def to_arrays(tensors: Tensors) -> Tensors:
    return {name: tensor.detach().numpy() for name, tensor in tensors.items()}


def to_classes(logits: Any, labels: list[str], problem_type: str | None = None) -> Tensors:
    """Returns each row's best classes as a node writes them, with the scores of the library's pipelines."""
    count = len(labels) if problem_type in ("regression", "multi_label_classification") else TOP_CLASSES
    if problem_type == "regression":
        scores = logits
    elif problem_type == "multi_label_classification" or len(labels) == 1:
        scores = logits.sigmoid()
    else:
        scores = logits.softmax(-1)
    best = scores.topk(min(count, len(labels)))
    rows = [
        [f"{score:.6f}:{index}:{labels[index]}" for score, index in zip(values, indexes, strict=True)]
        for values, indexes in zip(best.values.tolist(), best.indices.tolist(), strict=True)
    ]
    return {"classification": rows}
