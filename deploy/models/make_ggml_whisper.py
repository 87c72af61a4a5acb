# SPDX-License-Identifier: Apache-2.0
"""Writes a Whisper model of transformers as a file of whisper.cpp, for tests: FOLDER FILE. Needs only NumPy."""

import json
import struct
import sys
from pathlib import Path

import numpy

SIZES = (
    "vocab_size max_source_positions d_model encoder_attention_heads encoder_layers "
    "max_target_positions d_model decoder_attention_heads decoder_layers num_mel_bins"
)
# Parts of the tensors' names, replaced in this order.
RENAMED = (
    "model.= layers=blocks self_attn=attn encoder_attn=cross_attn final_layer_norm=mlp_ln _layer_norm=_ln "
    "encoder.layer_norm=encoder.ln_post layer_norm=ln q_proj=query k_proj=key v_proj=value out_proj=out fc1=mlp.0 "
    "fc2=mlp.2 embed_positions.weight=positional_embedding embed_tokens=token_embedding"
)


def integers(*values: int) -> bytes:
    return struct.pack(f"<{len(values)}i", *values)


def encode_vocabulary(ids: dict[str, int]) -> bytes:
    """The tokenizer writes the bytes that cannot be printed as the characters from 256 on."""
    hidden = [*range(33), *range(127, 161), 173]
    tokens = [
        bytes(c if c < 256 else hidden[c - 256] for c in map(ord, one)) for one in sorted(ids, key=ids.__getitem__)
    ]
    return integers(len(tokens)) + b"".join(integers(len(token)) + token for token in tokens)


def encode_tensor(name: str, shape: list[int], data: bytes) -> bytes:
    for pair in RENAMED.split():
        name = name.replace(*pair.partition("=")[::2])
    is_half = len(shape) > 1 and "positional" not in name
    if "conv" in name and len(shape) == 1:
        shape = [*shape, 1]
    values = numpy.frombuffer(data, "<f4").astype("<f2" if is_half else "<f4")
    return integers(len(shape), len(name), is_half, *reversed(shape)) + name.encode() + bytes(values)


def main(folder: Path, target: Path) -> None:
    config, sound, ids = (
        json.loads((folder / f"{name}.json").read_bytes()) for name in ("config", "preprocessor_config", "vocab")
    )
    filters = numpy.array(sound["mel_filters"], "<f4")
    with (folder / "model.safetensors").open("rb") as weights, target.open("wb") as out:
        tensors = json.loads(weights.read(int.from_bytes(weights.read(8), "little")))
        data = weights.read()
        out.write(b"lmgg" + integers(*(config[size] for size in SIZES.split()), 1))
        out.write(integers(*filters.shape) + filters.tobytes() + encode_vocabulary(ids))
        for name, tensor in tensors.items():
            if name.startswith("model."):
                out.write(encode_tensor(name, tensor["shape"], data[slice(*tensor["data_offsets"])]))


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
