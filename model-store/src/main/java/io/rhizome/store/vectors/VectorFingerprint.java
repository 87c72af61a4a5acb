// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.vectors;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * Identifies an embedder by the vectors that it gives for a few fixed texts. Immutable.
 *
 * <p>Digests of files cannot tell whether two embedders may share a search index: another precision
 * of one model may, and a fine-tune of equal size may not. Two fingerprints match if the vectors
 * have the same dimensions, about the same length, and nearly the same directions. Some models give
 * similar vectors even to unrelated texts, so the permitted change of direction is a share of the
 * distance between the texts.
 *
 * <p>The directions are kept as a random projection with fixed signs (Achlioptas, 2003). So a
 * fingerprint has {@value #BYTES} bytes for every model, and estimates a distance within about an
 * eighth. Nodes store and exchange fingerprints, so the texts and the projection cannot change.
 */
public final class VectorFingerprint {
  /** The texts to embed. They are short, so that no model cuts them. */
  public static final List<String> TEXTS =
      List.of(
          "The ferry leaves the harbour at dawn.",
          "How do I reset my password?",
          "Interest rates rose in March.",
          "A fever can be a sign of infection.",
          "Sort the list and return its first item.",
          "Bake the bread for forty minutes.");

  private static final int PROJECTIONS = 128;

  /** The size of {@link #toBytes}. */
  public static final int BYTES = Integer.BYTES + 2 * Float.BYTES + PROJECTIONS;

  /** Projections have a standard deviation of 1, so a byte covers four of them on each side. */
  private static final double STEPS_PER_UNIT = 32;

  /** The permitted cosine distance, as a share of that between unrelated texts. */
  private static final double MAX_SHARE_OF_SPREAD = 0.04;

  /** The cosine distance that is always permitted. It covers the rounding of the projections. */
  private static final double ROUNDING_DISTANCE = 0.0005;

  /** The permitted ratio of lengths. An index of dot products depends on them. */
  private static final double MAX_LENGTH_RATIO = 1.1;

  private final int dimensions;

  /** The mean length of the vectors. */
  private final float length;

  /** The mean cosine distance between the vectors of different texts. */
  private final float spread;

  private final byte[] projections;

  private VectorFingerprint(int dimensions, float length, float spread, byte[] projections) {
    this.dimensions = dimensions;
    this.length = length;
    this.spread = spread;
    this.projections = projections;
  }

  /**
   * Returns the fingerprint of an embedder.
   *
   * @param vectors its vector for each of {@link #TEXTS}, in that order
   * @throws IllegalArgumentException if a vector is missing, is zero, is not finite, or has other
   *     dimensions than the first
   */
  public static VectorFingerprint of(List<float[]> vectors) {
    if (vectors.size() != TEXTS.size()) {
      throw new IllegalArgumentException(
          "the model gave " + vectors.size() + " vectors for " + TEXTS.size() + " texts");
    }
    int dimensions = vectors.get(0).length;
    double[] lengths = new double[vectors.size()];
    double cosines = 0;
    for (int text = 0; text < lengths.length; text++) {
      float[] vector = vectors.get(text);
      lengths[text] = Math.sqrt(dot(vector, vector));
      if (vector.length != dimensions || lengths[text] == 0 || !Double.isFinite(lengths[text])) {
        throw new IllegalArgumentException(
            "the model gave no usable vector for '" + TEXTS.get(text) + "'");
      }
      for (int other = 0; other < text; other++) {
        cosines += dot(vector, vectors.get(other)) / (lengths[text] * lengths[other]);
      }
    }
    int pairs = lengths.length * (lengths.length - 1) / 2;
    return new VectorFingerprint(
        dimensions,
        (float) (Arrays.stream(lengths).sum() / lengths.length),
        (float) (1 - cosines / pairs),
        project(vectors, lengths));
  }

  private static double dot(float[] some, float[] other) {
    double sum = 0;
    for (int i = 0; i < some.length; i++) {
      sum += (double) some[i] * other[i];
    }
    return sum;
  }

  /** Projects the vectors, joined to one of length 1. */
  private static byte[] project(List<float[]> vectors, double[] lengths) {
    double[] sums = new double[PROJECTIONS];
    long counter = 0;
    for (int text = 0; text < lengths.length; text++) {
      double scale = STEPS_PER_UNIT / (lengths[text] * Math.sqrt(lengths.length));
      for (float value : vectors.get(text)) {
        long signs = 0;
        for (int i = 0; i < PROJECTIONS; i++) {
          signs = i % Long.SIZE == 0 ? mix(++counter) : signs << 1;
          sums[i] += signs < 0 ? -value * scale : value * scale;
        }
      }
    }
    byte[] rounded = new byte[PROJECTIONS];
    for (int i = 0; i < PROJECTIONS; i++) {
      rounded[i] = (byte) Math.max(-Byte.MAX_VALUE, Math.min(Byte.MAX_VALUE, Math.round(sums[i])));
    }
    return rounded;
  }

  /** Returns the output of SplitMix64 at a position. */
  private static long mix(long position) {
    long bits = position * 0x9e3779b97f4a7c15L;
    bits = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
    bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
    return bits ^ (bits >>> 31);
  }

  /** Returns whether the vectors of both embedders may share a search index. */
  public boolean matches(VectorFingerprint other) {
    return difference(other).isEmpty();
  }

  /**
   * Says how the other's vectors differ from these, as in "768 dimensions instead of 384". The text
   * is empty if they match.
   */
  public String difference(VectorFingerprint other) {
    if (dimensions != other.dimensions) {
      return other.dimensions + " dimensions instead of " + dimensions;
    }
    double distance = distance(other);
    if (distance > ROUNDING_DISTANCE + MAX_SHARE_OF_SPREAD * Math.min(spread, other.spread)) {
      return "a cosine similarity of about " + hundredths(Math.max(-1, 1 - distance));
    }
    return Math.max(length, other.length) > MAX_LENGTH_RATIO * Math.min(length, other.length)
        ? "a length of " + hundredths(other.length) + " instead of " + hundredths(length)
        : "";
  }

  private static double hundredths(double value) {
    return Math.round(value * 100) / 100.0;
  }

  /** Estimates the mean cosine distance between the two vectors of each text. */
  private double distance(VectorFingerprint other) {
    double squares = 0;
    for (int i = 0; i < PROJECTIONS; i++) {
      double gap = (projections[i] - other.projections[i]) / STEPS_PER_UNIT;
      squares += gap * gap;
    }
    return squares / PROJECTIONS / 2;
  }

  /** Returns the form in which nodes store and send a fingerprint. */
  public byte[] toBytes() {
    return ByteBuffer.allocate(BYTES)
        .putInt(dimensions)
        .putFloat(length)
        .putFloat(spread)
        .put(projections)
        .array();
  }

  /**
   * Reads the result of {@link #toBytes}.
   *
   * @throws IllegalArgumentException if the bytes are no fingerprint
   */
  public static VectorFingerprint ofBytes(byte[] bytes) {
    if (bytes.length != BYTES) {
      throw new IllegalArgumentException(
          "a fingerprint of vectors has " + BYTES + " bytes, not " + bytes.length);
    }
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    int dimensions = buffer.getInt();
    float length = buffer.getFloat();
    float spread = buffer.getFloat();
    if (dimensions < 1 || !(length > 0) || !Float.isFinite(length) || !Float.isFinite(spread)) {
      throw new IllegalArgumentException("the fingerprint of vectors is damaged");
    }
    return new VectorFingerprint(
        dimensions, length, spread, Arrays.copyOfRange(bytes, buffer.position(), BYTES));
  }

  /** Returns {@link #toBytes} in Base64. */
  public String toText() {
    return Base64.getEncoder().encodeToString(toBytes());
  }

  /** Reads the result of {@link #toText}; empty if the text is something else. */
  public static Optional<VectorFingerprint> parse(String text) {
    try {
      return Optional.of(ofBytes(Base64.getDecoder().decode(text)));
    } catch (IllegalArgumentException damaged) {
      return Optional.empty();
    }
  }

  /** Compares the exact values. Use {@link #matches} to compare embedders. */
  @Override
  public boolean equals(Object other) {
    return other instanceof VectorFingerprint that && Arrays.equals(toBytes(), that.toBytes());
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(projections);
  }
}
