// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.weights;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.decisions.Decision;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A decision on the name of an engine's model: its weights at one kind of engine, or its vectors.
 *
 * <p>Each change of the weights adds 2 to the step. The step is odd once the weights have answered
 * or an operator has chosen them. So weights that were used win over weights that a new node has
 * only listed, whatever the clocks say. Of two decisions with one step, the earlier one wins.
 *
 * @param sinceMillis the Unix time at which the name was first claimed
 * @param weights null for a server that does not tell them
 * @param node the holder that has decided; null in a decision on vectors
 * @param vectors null in a decision on weights
 */
public record KeptWeights(
    long step,
    long sinceMillis,
    @Nullable Weights weights,
    @Nullable NodeId node,
    @Nullable VectorFingerprint vectors) {
  /** The register prefers the greater value, so a value begins with the time left until this. */
  private static final long END_MILLIS = (1L << 48) - 1;

  /** The {@link #sinceMillis} of weights that make no embeddings. */
  static final long NO_RANK = END_MILLIS;

  public boolean isUsed() {
    return step % 2 == 1;
  }

  /** Returns the weights, or for a decision on vectors a digest of those. */
  public @Nullable Weights identity() {
    return vectors == null ? weights : Weights.of(vectors);
  }

  /** Pads the weights, because the register prefers the longer value. */
  Decision toDecision(Decision.Key key) {
    String value =
        String.format(
            Locale.ROOT,
            "%012x %-28s %s",
            END_MILLIS - Math.max(0, sinceMillis),
            weights == null ? "-" : weights,
            vectors == null ? node : vectors.toText());
    return new Decision(key, 0, step, value);
  }

  /** Reads a decision. Empty if there is none, or if it is released or malformed. */
  static Optional<KeptWeights> of(@Nullable Decision decision, boolean ofVectors) {
    String[] parts = decision == null ? new String[0] : decision.value().split(" +", -1);
    if (decision == null || parts.length != 3) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new KeptWeights(
              decision.step(),
              END_MILLIS - Long.parseLong(parts[0], 16),
              Weights.parse(parts[1]).orElse(null),
              ofVectors ? null : NodeId.parse(parts[2]),
              ofVectors ? VectorFingerprint.ofBytes(Base64.getDecoder().decode(parts[2])) : null));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
