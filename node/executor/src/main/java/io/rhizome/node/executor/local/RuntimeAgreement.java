// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.example.Example;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.PrimitiveIterator;

/** Compares the answers of a second runtime with the reference's. Not thread-safe. */
final class RuntimeAgreement {
  /** The test texts include odd ones, which agree less than real paragraphs do. */
  static final double MIN_COSINE = 0.9999;

  /** The allowed change in the length of a vector that is not normalised. */
  private static final double LENGTH_TOLERANCE = 0.01;

  /** The allowed difference of an element with 32 bits, as a share of itself or of 1. */
  private static final double TOLERANCE = 1e-3;

  private final boolean ofTexts;
  private final boolean bfloat16;
  private double lowestCosine = 1;

  RuntimeAgreement(boolean ofTexts, boolean bfloat16) {
    this.ofTexts = ofTexts;
    this.bfloat16 = bfloat16;
  }

  /** Describes how an answer differs from the right one; empty if it agrees. */
  Optional<String> differenceOf(List<Tensor> given, List<Tensor> right) {
    if (!shapesOf(given).equals(shapesOf(right))) {
      return Optional.of("its outputs have other shapes");
    }
    if (bfloat16) {
      return differenceOfVectors(given.get(0), right.get(0));
    }
    if (ofTexts) {
      return new Example(List.of(), right, Example.USUAL_TOLERANCE).differenceOf(given, false);
    }
    for (int i = 0; i < right.size(); i++) {
      if (!elementsAgree(given.get(i), right.get(i))) {
        return Optional.of("output '%s' has other values".formatted(right.get(i).name()));
      }
    }
    return Optional.empty();
  }

  /** Summarises the answers that have agreed. */
  String describe() {
    return bfloat16
        ? String.format(Locale.ROOT, "a cosine of at least %.6f", lowestCosine)
        : "the same answers";
  }

  private static List<List<Long>> shapesOf(List<Tensor> outputs) {
    return outputs.stream().map(Tensor::shape).toList();
  }

  private Optional<String> differenceOfVectors(Tensor given, Tensor right) {
    List<List<Tensor>> givenRows = BatchRows.parts(List.of(given), 1);
    List<List<Tensor>> rightRows = BatchRows.parts(List.of(right), 1);
    for (int row = 0; row < rightRows.size(); row++) {
      double[] one = Rounding.floats(givenRows.get(row).get(0)).toArray();
      double[] other = Rounding.floats(rightRows.get(row).get(0)).toArray();
      double cosine = dot(one, other) / Math.sqrt(dot(one, one) * dot(other, other));
      double stretch = Math.sqrt(dot(one, one) / dot(other, other));
      if (!(cosine >= MIN_COSINE && Math.abs(stretch - 1) <= LENGTH_TOLERANCE)) {
        return Optional.of(
            String.format(
                Locale.ROOT,
                "a vector has a cosine of %.6f and %.3f of its length",
                cosine,
                stretch));
      }
      lowestCosine = Math.min(lowestCosine, cosine);
    }
    return Optional.empty();
  }

  /** A detector has pixels and scores in one tensor, so each element has its own tolerance. */
  private static boolean elementsAgree(Tensor given, Tensor right) {
    double unit = Math.min(1, Rounding.floats(right).map(Math::abs).max().orElse(0));
    PrimitiveIterator.OfDouble values = Rounding.floats(given).iterator();
    return Rounding.floats(right)
        .allMatch(value ->
            Math.abs(values.nextDouble() - value) <= TOLERANCE * Math.max(unit, Math.abs(value)));
  }

  private static double dot(double[] one, double[] other) {
    double sum = 0;
    for (int i = 0; i < one.length; i++) {
      sum += one[i] * other[i];
    }
    return sum;
  }
}
