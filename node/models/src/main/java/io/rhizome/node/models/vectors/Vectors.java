// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import io.rhizome.node.executor.Prompts;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.vectors.VectorFingerprint;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The vectors of one version, as far as a node knows them.
 *
 * @param label the version in messages, such as {@code minilm:2}
 * @param fingerprint null if the version gives no vectors, or if they are unknown
 * @param embedder the manifest of an embedder that could not be run; null otherwise
 * @param whyUnknown empty unless the version's vectors could not be found
 * @param prompts a digest of the prompts that its push gave it; empty if it has none
 */
record Vectors(
    String label,
    @Nullable VectorFingerprint fingerprint,
    @Nullable Manifest embedder,
    String whyUnknown,
    String prompts) {
  Vectors(
      String label,
      @Nullable VectorFingerprint fingerprint,
      @Nullable Manifest embedder,
      String whyUnknown) {
    this(label, fingerprint, embedder, whyUnknown, "");
  }

  /** Reads the result of {@link #toText}; empty if the text is something else. */
  static Optional<Vectors> parse(String label, String text) {
    String[] parts = text.split(" ", 2);
    return VectorFingerprint.parse(parts[0])
        .map(known -> new Vectors(label, known, null, "", parts.length > 1 ? parts[1] : ""));
  }

  /** Returns the entry of the register for vectors with a fingerprint. */
  String toText() {
    return (Objects.requireNonNull(fingerprint).toText() + " " + prompts).strip();
  }

  /** The fixed texts have no prompt, so a fingerprint does not show those. */
  Vectors withPromptsOf(Manifest model) {
    Map<String, String> pushed = Prompts.NONE.with(model.parameters()).byName();
    String digest =
        pushed.isEmpty()
            ? ""
            : Digest.sha256(pushed.toString().getBytes(StandardCharsets.UTF_8)).shortName();
    return new Vectors(label, fingerprint, embedder, whyUnknown, digest);
  }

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
      return Stream.of(
              fingerprint.difference(next.fingerprint),
              prompts.equals(next.prompts) ? "" : "their pushes have other --prompt options")
          .filter(difference -> !difference.isEmpty())
          .findFirst()
          .map(difference ->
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

  boolean embeds() {
    return fingerprint != null || embedder != null;
  }

  boolean mayEmbed() {
    return embeds() || !whyUnknown.isEmpty();
  }
}
