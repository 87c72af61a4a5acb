// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import io.rhizome.mesh.v1.PromptHashes;
import io.rhizome.scheduler.prompts.Prompt;

/** Converts prompts to and from the messages between nodes. */
final class PromptMessages {
  private PromptMessages() {}

  static PromptHashes toMessage(Prompt prompt) {
    return PromptHashes.newBuilder().setBytes(prompt.bytes()).addAllHashes(prompt.hashes()).build();
  }

  static Prompt fromMessage(PromptHashes message) {
    return Prompt.of(message.getBytes(), message.getHashesList());
  }
}
