// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

/** The variants of OpenAI's API. They differ in the fields that they add to it. */
public enum Dialect {
  LLAMA_CPP,
  LM_STUDIO,
  VLLM,
  SGLANG,
  OLLAMA,
  /** Any other server. */
  OPENAI;

  /**
   * Returns whether the engine behaves as vLLM does: it continues a message only if it is told to,
   * ends a completion after 16 tokens by default, and refuses a limit beyond its context.
   */
  public boolean isLikeVllm() {
    return this == VLLM || this == SGLANG;
  }
}
