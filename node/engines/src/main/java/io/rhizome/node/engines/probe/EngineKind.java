// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import org.jspecify.annotations.Nullable;

/** The kinds of engines. Each describes its models differently. */
public enum EngineKind {
  /** Ollama. */
  OLLAMA("Ollama", null),
  /** The server of llama.cpp. */
  LLAMA_CPP("llama.cpp", "llamacpp"),
  /** LM Studio. */
  LM_STUDIO("LM Studio", "organization_owner"),
  /** vLLM. */
  VLLM("vLLM", "vllm"),
  /** SGLang. */
  SGLANG("SGLang", "sglang"),
  /** Any other server with the API of OpenAI. */
  OPENAI("OpenAI API", null),
  /** Triton and other servers of the Open Inference Protocol. */
  OPEN_INFERENCE("Open Inference Protocol", null);

  private final String shownName;
  private final @Nullable String owner;

  EngineKind(String shownName, @Nullable String owner) {
    this.shownName = shownName;
    this.owner = owner;
  }

  /** The kind whose list of models names this owner; {@link #OPENAI} if none is known for it. */
  static EngineKind ofOwner(String owner) {
    for (EngineKind kind : values()) {
      if (owner.equals(kind.owner)) {
        return kind;
      }
    }
    return OPENAI;
  }

  /** The display name. */
  @Override
  public String toString() {
    return shownName;
  }
}
