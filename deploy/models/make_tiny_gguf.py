# SPDX-License-Identifier: Apache-2.0
"""Writes the tiny language model of `rhizome gpu check`: a Llama of two layers with seeded random weights.

Its answers are nonsense, but they are the same on each device.

    python3 deploy/models/make_tiny_gguf.py node/executor/src/main/resources/io/rhizome/node/executor/trial/tiny.gguf

Needs: pip install gguf
"""
import sys

import gguf
import numpy

WIDTH = 64
LAYERS = 2
WORDS = "root shoot leaf seed stem bud moss fern reed vine bark soil rain sun wind frost".split()
SPECIAL = ["<unk>", "<s>", "</s>"]
BYTES = [f"<0x{byte:02X}>" for byte in range(256)]
TOKENS = SPECIAL + BYTES + ["\u2581" + word for word in WORDS]

random = numpy.random.default_rng(7)
writer = gguf.GGUFWriter(sys.argv[1], "llama")
writer.add_block_count(LAYERS)
writer.add_context_length(256)
writer.add_embedding_length(WIDTH)
writer.add_feed_forward_length(WIDTH)
writer.add_head_count(1)
writer.add_head_count_kv(1)
writer.add_layer_norm_rms_eps(1e-5)
writer.add_tokenizer_model("llama")
writer.add_token_list(TOKENS)
writer.add_token_scores([0.0] * len(TOKENS))
kinds = gguf.TokenType
writer.add_token_types(
    [kinds.UNKNOWN, kinds.CONTROL, kinds.CONTROL] + [kinds.BYTE] * len(BYTES) + [kinds.NORMAL] * len(WORDS))


def add_matrix(name: str, rows: int, scale: float, zero_rows: int = 0) -> None:
    weights = random.normal(0, scale, (rows, WIDTH)).astype(numpy.float16)
    weights[:zero_rows] = 0
    writer.add_tensor(name + ".weight", weights)


def add_norm(name: str) -> None:
    writer.add_tensor(name + ".weight", numpy.ones(WIDTH, numpy.float32))


add_matrix("token_embd", len(TOKENS), 1)
for layer in range(LAYERS):
    add_norm(f"blk.{layer}.attn_norm")
    add_norm(f"blk.{layer}.ffn_norm")
    for part in ("attn_q", "attn_k", "attn_v", "attn_output", "ffn_gate", "ffn_up", "ffn_down"):
        add_matrix(f"blk.{layer}.{part}", WIDTH, WIDTH**-0.5)
add_norm("output_norm")
# Only words can be the likeliest token, so an answer is valid UTF-8 and never ends early.
add_matrix("output", len(TOKENS), 0.5, len(SPECIAL) + len(BYTES))
writer.write_header_to_file()
writer.write_kv_data_to_file()
writer.write_tensors_to_file()
writer.close()
