# SPDX-License-Identifier: Apache-2.0
"""Writes header.gguf: the shape of Llama 3 8B without its weights. Only the mock engine runs it.

Needs: pip install gguf
"""
from pathlib import Path

import gguf
import numpy

writer = gguf.GGUFWriter(Path(__file__).with_name("header.gguf"), "llama")
writer.add_block_count(32)
writer.add_context_length(8192)
writer.add_embedding_length(4096)
writer.add_head_count(32)
writer.add_head_count_kv([8] * 32)
writer.add_token_list(["a", "b"])
writer.add_tensor("output_norm.weight", numpy.ones(8, numpy.float32))
writer.write_header_to_file()
writer.write_kv_data_to_file()
writer.write_tensors_to_file()
writer.close()
