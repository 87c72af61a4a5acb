// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import org.jspecify.annotations.Nullable;

/**
 * Which weights an engine has under a name, and where it runs them.
 *
 * @param weights null if the engine does not tell
 * @param createdSeconds the time since 1970 at which the engine got them; 0 if it does not tell
 * @param remoteHost the host to which the engine forwards the model's requests; empty if it runs
 *     them itself
 */
public record ModelOrigin(@Nullable Weights weights, long createdSeconds, String remoteHost) {
  /** The origin of a model whose engine tells nothing. */
  public static final ModelOrigin UNKNOWN = new ModelOrigin(null, 0, "");

  /** Returns the origin of a model that the engine runs itself. */
  public static ModelOrigin of(@Nullable Weights weights) {
    return new ModelOrigin(weights, 0, "");
  }

  /** Returns whether Ollama runs the weights with MLX. */
  public boolean isMlx() {
    return weights != null && weights.source() == Weights.Source.OLLAMA_MLX;
  }

  public boolean isRemote() {
    return !remoteHost.isEmpty();
  }
}
