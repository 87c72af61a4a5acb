// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import io.rhizome.store.Manifest;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The vectors of one version, as far as a node knows them.
 *
 * @param label the version in messages, such as {@code minilm:2}
 * @param fingerprint null if the version gives no vectors, or if they are unknown
 * @param embedder the manifest of an embedder that could not be run; null otherwise
 * @param whyUnknown empty unless the version's vectors could not be found
 */
record Vectors(
    String label,
    @Nullable VectorFingerprint fingerprint,
    @Nullable Manifest embedder,
    String whyUnknown) {
  static Vectors none(String label) {
    return new Vectors(label, null, null, "");
  }

  static Vectors of(String label, VectorFingerprint fingerprint) {
    return new Vectors(label, fingerprint, null, "");
  }

  /**
   * Says why the vectors of the next version may not share an index with these; empty if they may.
   * A version without vectors spoils no index. An embedder that cannot be compared is refused.
   */
  Optional<String> checkSameAs(Vectors next) {
    if (fingerprint != null && next.fingerprint != null) {
      return Optional.of(fingerprint.difference(next.fingerprint))
          .filter(difference -> !difference.isEmpty())
          .map(
              difference ->
                  "%s gives other vectors than %s (%s)".formatted(next.label, label, difference));
    }
    boolean atRisk = (embeds() && next.mayEmbed()) || (next.embeds() && mayEmbed());
    if (!atRisk || hasFilesOf(next)) {
      return Optional.empty();
    }
    return Optional.of(
        "%s may give other vectors than %s, and this node cannot compare them (%s)"
            .formatted(next.label, label, whyUnknown.isEmpty() ? next.whyUnknown : whyUnknown));
  }

  private boolean hasFilesOf(Vectors other) {
    return embedder != null
        && other.embedder != null
        && recipe(embedder).equals(recipe(other.embedder));
  }

  private static List<Object> recipe(Manifest model) {
    return List.of(model.files(), model.parameters(), model.preprocess(), model.postprocess());
  }

  private boolean embeds() {
    return fingerprint != null || embedder != null;
  }

  private boolean mayEmbed() {
    return embeds() || !whyUnknown.isEmpty();
  }
}
