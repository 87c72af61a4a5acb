# SPDX-License-Identifier: Apache-2.0
"""The arguments and results of one conversion. Imports only the standard library, so that any Python loads it."""

import base64
import json
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Any

DATATYPES = {
    "bool": "BOOL",
    "uint8": "UINT8",
    "int8": "INT8",
    "int16": "INT16",
    "int32": "INT32",
    "int64": "INT64",
    "float16": "FP16",
    "float32": "FP32",
    "float64": "FP64",
    "object": "BYTES",
}
# The differences that an answer may have. Libraries resize an image in slightly different ways.
TOLERANCE = 0.001
IMAGE_TOLERANCE = 0.01


class UnsupportedError(Exception):
    """The model cannot be converted. The message says why, for the user."""


class LackingError(Exception):
    """This Python lacks a package, or the release of scikit-learn that saved the model."""

    def __init__(self, package: str, scikit_learn: str = "") -> None:
        super().__init__(package)
        self.scikit_learn = scikit_learn


class Job:
    def __init__(
        self, source: Path, out: Path, trusts_code: bool, takes_any_version: bool, samples: Path | None = None
    ) -> None:
        self.source = source
        self.trusts_code = trusts_code
        self.takes_any_version = takes_any_version
        # The user's own inputs: the file of a table, or for a network the folder that `read_samples` reads.
        self.samples = samples
        self.folder = out / "model"
        self.onnx_file = self.folder / "model.onnx"
        self.fused_file = out / "fused" / "model.onnx"
        # The original's library with its version, and what the user should know.
        self.library = ""
        self.notes: list[str] = []
        # The names of the columns, if the model takes them as one matrix.
        self.columns: list[str] = []
        self._cases = out / "cases"
        self._count = 0
        self.folder.mkdir(parents=True, exist_ok=True)
        self._cases.mkdir(exist_ok=True)

    def write_json(self, name: str, content: Any) -> None:
        (self.folder / name).write_text(json.dumps(content), encoding="utf-8")

    def read_samples(self, *names: str) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yields the name and the inputs of each sample that has these inputs, such as "text", "image" or "audio"."""
        for file in sorted(self.samples.iterdir()) if self.samples else []:
            inputs = {tensor["name"]: tensor for tensor in json.loads(file.read_bytes())["inputs"]}
            if inputs.keys() >= set(names):
                yield file.stem, {name: decode(inputs[name]) for name in names or inputs}

    def add_case(
        self, inputs: dict[str, Any], outputs: dict[str, Any], tolerance: float = TOLERANCE, sample: str = ""
    ) -> None:
        """Records the original's answer. The values are NumPy arrays, or lists of texts or of files' bytes.

        `sample` names the user's sample, if the inputs are one.
        """
        case = {
            "inputs": [encode(name, value) for name, value in inputs.items()],
            "outputs": [encode(name, value) for name, value in outputs.items()],
            "tolerance": tolerance,
        }
        file = f"sample-{sample}.json" if sample else f"{self._count:04}.json"
        (self._cases / file).write_text(json.dumps(case), encoding="utf-8")
        self._count += 1


def decode(tensor: dict[str, Any]) -> Any:
    """Returns a NumPy array, or the bytes of a sample's one text or file."""
    import numpy

    raw = base64.b64decode(tensor["raw"])
    if tensor["datatype"] == "BYTES":
        return raw[4:]
    dtype = numpy.dtype(tensor["datatype"].lower().replace("fp", "float"))
    return numpy.frombuffer(raw, dtype.newbyteorder("<")).astype(dtype).reshape(tensor["shape"])


def encode(name: str, value: Any) -> dict[str, Any]:
    """Returns a tensor with its contents in the raw form of the Open Inference Protocol."""
    import numpy

    array = numpy.array(value, dtype=object) if isinstance(value, list) else numpy.asarray(value)
    if array.dtype.name not in DATATYPES:
        raise UnsupportedError(f"'{name}' has the type {array.dtype.name}, which requests cannot carry")
    if array.dtype == object:
        elements = [one if isinstance(one, bytes) else str(one).encode() for one in array.flat]
        raw = b"".join(struct.pack("<I", len(one)) + one for one in elements)
    else:
        raw = array.astype(array.dtype.newbyteorder("<")).tobytes()
    datatype = DATATYPES[array.dtype.name]
    return {"name": name, "datatype": datatype, "shape": array.shape, "raw": base64.b64encode(raw).decode()}
