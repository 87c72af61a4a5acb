# SPDX-License-Identifier: Apache-2.0
"""Converts the .pt2 files of torch.export."""

import functools
import traceback
from pathlib import Path
from typing import Any
from unittest import mock

import torch
from job import Job, UnsupportedError
from networks import Network, Tensors, record_samples, to_arrays, write_onnx
from torch.utils import _pytree as pytree

# A variable dimension is checked with its size in the example, and with these if its range has them.
SIZES = [1, 3, 8, 21]


class Program:
    """An exported program as a function of its named tensors. Other arguments keep their values."""

    def __init__(self, exported: Any) -> None:
        if exported.example_inputs is None:
            raise UnsupportedError("it was saved without its example inputs")
        self.exported = exported
        self.leaves, self.structure = pytree.tree_flatten(exported.example_inputs)
        specs = [spec for spec in exported.graph_signature.input_specs if spec.kind.name == "USER_INPUT"]
        self.names = [spec.arg.name for spec in specs]
        self.example = {
            name: leaf.detach() for name, leaf in zip(self.names, self.leaves, strict=True) if torch.is_tensor(leaf)
        }
        placeholders = {node.name: node for node in exported.graph.find_nodes(op="placeholder")}
        self.shapes = {name: placeholders[name].meta["val"].shape for name in self.example}
        self.module = exported.module()

    def call(self, module: Any, tensors: Tensors) -> Tensors:
        leaves = [tensors.get(name, leaf) for name, leaf in zip(self.names, self.leaves, strict=True)]
        arguments, keywords = pytree.tree_unflatten(leaves, self.structure)
        outputs = {}
        for path, value in pytree.tree_flatten_with_path(module(*arguments, **keywords))[0]:
            keys = [str(getattr(key, "key", getattr(key, "name", getattr(key, "idx", "")))) for key in path]
            name = "_".join(keys if keys and not keys[0].isdigit() else ["output", *keys])
            if torch.is_tensor(value):
                outputs["output_" + name if name in self.names else name] = value
        return outputs

    def answer(self, tensors: Tensors) -> Tensors:
        with torch.no_grad():
            return self.call(self.module, {name: tensor.clone() for name, tensor in tensors.items()})

    def fixed_rows(self) -> int:
        """Returns the size of all first dimensions if no dimension is variable, or else 0."""
        if any(not isinstance(size, int) for shape in self.shapes.values() for size in shape):
            return 0
        rows = {shape[0] if len(shape) > 1 else 0 for shape in self.shapes.values()}
        return rows.pop() if len(rows) == 1 else 0

    def draw(self, size: int) -> Tensors:
        """Returns inputs like the example. Each variable dimension is as near to `size` as its range allows."""
        ranges = self.exported.range_constraints
        tensors = {}
        for name, example in self.example.items():
            shape = []
            for length in self.shapes[name]:
                if not isinstance(length, int):
                    term = length.node.expr
                    sizes = {symbol: clamp(size, ranges.get(symbol)) for symbol in term.free_symbols}
                    length = int(term.subs(sizes))
                shape.append(length)
            tensors[name] = draw_like(example, shape)
        return tensors


def clamp(size: int, limits: Any) -> Any:
    # PyTorch records a lower limit of 2 for dimensions that also take 1.
    return size if limits is None else min(max(size, limits.lower if limits.lower > 2 else 1), limits.upper)


def draw_like(example: Any, shape: list[int]) -> Any:
    """Whole numbers may be indexes or lengths, so they are taken from the example."""
    values = example.flatten()[torch.randint(example.numel(), shape)]
    if not example.is_floating_point():
        return values
    spread = example.float().std(correction=0).nan_to_num().item() or 1
    noisy = values + spread * torch.randn(shape).to(example.dtype) / 2
    return noisy.abs() if example.min() >= 0 else noisy


def load_on_cpu(file: Path) -> Any:
    """A file names the device of each weight, example and operator, and torch.export.load has no map_location."""
    cpu = torch.device("cpu")
    with (
        mock.patch("torch.export.pt2_archive._package.deserialize_device", lambda _: cpu, create=True),
        mock.patch("torch._export.serde.serialize.deserialize_device", lambda _: cpu, create=True),
        mock.patch("torch.load", functools.partial(torch.load, map_location=cpu)),
    ):
        return torch.export.load(file)


def convert(job: Job) -> None:
    job.library = f"PyTorch {torch.__version__}"
    torch.manual_seed(1)
    program = Program(load_on_cpu(job.source))
    first = program.answer(program.example)
    if not all(torch.equal(first[name], again) for name, again in program.answer(program.example).items()):
        raise UnsupportedError("it gives different answers for the same input; call eval() before torch.export.export")
    job.add_case(to_arrays(program.example), to_arrays(first))
    for size in SIZES:
        tensors = program.draw(size)
        try:
            outputs = program.answer(tensors)
        except (AssertionError, IndexError, RuntimeError):
            traceback.print_exc()  # The original refuses these inputs too.
        else:
            job.add_case(to_arrays(tensors), to_arrays(outputs))
    rows = program.fixed_rows()
    if rows and export_for_any_rows(job, program, rows):
        return
    if rows:
        job.notes.append(f"the first dimension is fixed at {rows}; for other sizes, export with dynamic_shapes")
    record_samples(job, list(program.example), program.answer)
    write_onnx(job, program.exported, list(program.example), list(first))


def export_for_any_rows(job: Job, program: Program, rows: int) -> bool:
    """Frees a fixed batch size, if joined batches get the answers that the original gives to each."""
    batches = [program.draw(rows) for _ in range(3)]
    joined = join(batches)
    try:
        expected = join([program.answer(batch) for batch in batches])
        module = program.exported.module(check_guards=False)
        module._forward_pre_hooks.clear()
        free_views(module, rows)
        network = Network(module, list(program.example), program.call)
        torch.testing.assert_close(network.answer(joined), expected, rtol=1e-4, atol=1e-4)
        network.export(job, joined, [0])
    except Exception:
        traceback.print_exc()
        return False
    job.add_case(to_arrays(joined), to_arrays(expected))
    return True


def free_views(module: Any, rows: int) -> None:
    """An export writes x.view(x.size(0), -1) with the example's number of rows."""
    for node in module.graph.nodes:
        if node.target in (torch.ops.aten.view.default, torch.ops.aten.reshape.default):
            shape = list(node.meta["val"].shape)
            if shape[:1] == [rows]:
                node.update_arg(1, [-1, *shape[1:]])
    module.recompile()


def join(batches: list[Tensors]) -> Tensors:
    return {name: torch.cat([batch[name] for batch in batches]) for name in batches[0]}
