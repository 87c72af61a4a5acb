// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.store.Digest;
import io.rhizome.store.vectors.VectorFingerprint;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The identity of a model's weights, as far as its engine tells it. Equal values stand for the same
 * weights. Values of different kinds of engine say nothing about each other.
 *
 * @param digest {@value #DIGITS} hexadecimal digits in lower case
 */
public record Weights(Source source, String digest) {
  static final int DIGITS = 16;

  private static final Pattern HEX = Pattern.compile("[0-9a-f]{" + DIGITS + ",}");

  /** The origin of an identity. Nodes advertise the {@code code}, so it cannot change. */
  public enum Source {
    /** The digest of Ollama's manifest, whose start {@code ollama list} shows as the ID. */
    OLLAMA(1),
    /** The sizes of a GGUF file as llama.cpp lists them. A fine-tune may have those of its base. */
    GGUF(2),
    /** The repository at Hugging Face from which vLLM or SGLang loaded the model. */
    REPOSITORY(3),
    /** The directory from which vLLM or SGLang loaded it. Another may hold the same weights. */
    DIRECTORY(4),
    /** The publisher, architecture and quantization that LM Studio lists. */
    LM_STUDIO(5),
    /** The manifest of a model in the mesh's own store. */
    STORED(6),
    /** As {@link #OLLAMA}, for a model that Ollama runs with MLX, as it prefers to on a Mac. */
    OLLAMA_MLX(7),
    /** The vectors that a name keeps, which stand in for the weights of any other embedder. */
    VECTORS(8);

    final int code;

    Source(int code) {
      this.code = code;
    }

    public boolean isOllama() {
      return this == OLLAMA || this == OLLAMA_MLX;
    }

    /** Returns whether digests of the two sources can be compared. */
    public boolean comparesWith(Source other) {
      return this == other || (isOllama() && other.isOllama());
    }

    public String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Returns the weights with a digest that an engine gives; empty if that is malformed. */
  public static Optional<Weights> ofDigest(Source source, String hex) {
    return HEX.matcher(hex).matches()
        ? Optional.of(new Weights(source, hex.substring(0, DIGITS)))
        : Optional.empty();
  }

  /** Returns the weights that an engine describes with this text. */
  public static Weights ofDescription(Source source, String text) {
    String hex = Digest.sha256(text.getBytes(StandardCharsets.UTF_8)).toString();
    return new Weights(source, hex.substring(0, DIGITS));
  }

  /** Returns the identity of an embedder that gives these vectors. */
  public static Weights of(VectorFingerprint vectors) {
    return new Weights(
        Source.VECTORS, Digest.sha256(vectors.toBytes()).toString().substring(0, DIGITS));
  }

  /** Reads the result of {@link #toString}; empty if the text is something else. */
  public static Optional<Weights> parse(String text) {
    return Stream.of(Source.values())
        .filter(source -> text.startsWith(source.label() + ":"))
        .findFirst()
        .flatMap(source -> ofDigest(source, text.substring(source.label().length() + 1)));
  }

  /** Returns whether equal values prove equal weights. Equal sizes or directories do not. */
  public boolean isExact() {
    return source != Source.GGUF && source != Source.DIRECTORY;
  }

  /** Returns whether the other weights are known to differ from these. */
  public boolean conflictsWith(Weights other) {
    return source.comparesWith(other.source)
        && source != Source.DIRECTORY
        && !digest.equals(other.digest);
  }

  /** The form in headers and messages, such as {@code ollama:a80c4f17acd55265}. */
  @Override
  public String toString() {
    return source.label() + ":" + digest;
  }
}
