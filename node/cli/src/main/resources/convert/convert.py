# SPDX-License-Identifier: Apache-2.0
"""Converts one model to ONNX, and records the original's answers for varied inputs.

    convert.py KIND SOURCE OUT [--trust-code] [--any-version] [--samples FILE]

The command line of Rhizome runs this script, and compares those answers with a node's. The script writes:

    OUT/model/model.onnx   and beside it the files that the model's task needs
    OUT/fused/model.onnx   a faster graph of a network, which is used if it passes the check too
    OUT/cases/NNNN.json    inputs with the original's answers; the first is signed with the model
    OUT/cases/sample-*     the same for the user's samples, which are never signed
    OUT/result.json        the outcome: "converted", "lacking" if this Python needs a package, or "failed"
"""

import argparse
import importlib
import importlib.metadata
import json
import re
import textwrap
import traceback
from pathlib import Path
from typing import Any

from job import Job, LackingError, UnsupportedError

# The module and function of each kind, and the oldest releases of the packages that it always needs.
TORCH = {"torch": (2, 9), "onnx": (1, 17), "onnxscript": (0, 5)}
TABLES = {"numpy": (1, 24), "onnx": (1, 16)}
KINDS = {
    "transformers": ("transformer_models", "convert", TORCH | {"transformers": (5, 0)}),
    "timm": ("timm_models", "convert", TORCH | {"timm": (1, 0)}),
    "pt2": ("exported_programs", "convert", TORCH),
    "int8": ("int8", "convert", {"numpy": (1, 24), "onnx": (1, 17)}),
    "pickle": ("estimators", "convert_pickle", TABLES),
    "xgboost": ("estimators", "convert_xgboost", TABLES),
    "lightgbm": ("estimators", "convert_lightgbm", TABLES),
}
MAX_MESSAGE_CHARS = 400


def require(packages: dict[str, tuple[int, int]]) -> None:
    """Looks at the packages without importing them, which takes seconds."""
    lacking = []
    for name, oldest in packages.items():
        try:
            version = importlib.metadata.version(name)
        except importlib.metadata.PackageNotFoundError:
            lacking.append(name)
            continue
        if tuple(int(part) for part in re.findall(r"\d+", version)[:2]) < oldest:
            lacking.append(f"{name} {oldest[0]}.{oldest[1]} or newer")
    if lacking:
        raise LackingError(", ".join(lacking))


def forbid_code(job: Job) -> None:
    """Closes the ways in which a model's settings can make a library load a pickle or the model's own code."""
    if (job.source / "modules.json").exists():
        # Earlier releases trust the code in any local folder.
        try:
            require({"sentence-transformers": (6, 0)})
        except LackingError:
            raise LackingError("sentence-transformers 6 (an older one needs --trust-code)") from None
    import torch

    def refuse(file: Any, *_arguments: Any, **_options: Any) -> None:
        name = Path(str(file)).name
        raise UnsupportedError(f"'{name}' is a pickle, which can run code; if you trust the author, pass --trust-code")

    torch.load = torch.serialization.load = refuse


def summarize(error: BaseException) -> str:
    """Returns the first cause in one line. Exporters wrap it in pages of general advice."""
    while error.__cause__ is not None:
        error = error.__cause__
    text = " ".join(re.sub(r"\x1b\[[0-9;]*m", "", str(error)).split())
    return textwrap.shorten(f"{type(error).__name__}: {text}", MAX_MESSAGE_CHARS)


def run(kind: str, job: Job) -> dict[str, Any]:
    module, function, packages = KINDS[kind]
    try:
        require(packages)
        if "torch" in packages and not job.trusts_code:
            forbid_code(job)
        getattr(importlib.import_module(module), function)(job)
    except LackingError as error:
        return {"outcome": "lacking", "message": str(error), "scikitLearn": error.scikit_learn}
    except ImportError as error:
        traceback.print_exc()
        return {"outcome": "lacking", "message": error.name or summarize(error)}
    except UnsupportedError as error:
        return {"outcome": "failed", "message": str(error)}
    except Exception as error:
        traceback.print_exc()
        return {"outcome": "failed", "message": summarize(error)}
    return {"outcome": "converted", "library": job.library, "notes": job.notes, "columns": job.columns}


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("kind", choices=KINDS)
    parser.add_argument("source", type=Path)
    parser.add_argument("out", type=Path)
    parser.add_argument("--trust-code", action="store_true")
    parser.add_argument("--any-version", action="store_true")
    parser.add_argument("--samples", type=Path)
    given = parser.parse_args()
    result = run(given.kind, Job(given.source, given.out, given.trust_code, given.any_version, given.samples))
    (given.out / "result.json").write_text(json.dumps(result), encoding="utf-8")


if __name__ == "__main__":
    main()
