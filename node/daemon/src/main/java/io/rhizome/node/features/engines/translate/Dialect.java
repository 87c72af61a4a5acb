// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines.translate;

/** The variants of OpenAI's API. They differ in the fields that they add to it. */
public enum Dialect {
  LLAMA_CPP,
  LM_STUDIO,
  VLLM,
  SGLANG,
  /** Any other server. */
  OPENAI
}
