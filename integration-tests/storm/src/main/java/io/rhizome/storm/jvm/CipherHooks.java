// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes the tags of AES-GCM and the points of elliptic curves faster, with the same results. The
 * JDK's code for both is slow without the optimizing compiler.
 */
public final class CipherHooks {
  private static @Nullable BiConsumer<long[], long[]> multiplier;
  private static @Nullable PointMultiplier pointMultiplier;

  /** Computes what the JDK's {@code ECOperations.multiply} does. */
  @FunctionalInterface
  public interface PointMultiplier {
    Object multiply(Object operations, Object point, byte[] factor);
  }

  private CipherHooks() {}

  /** Sets the two multiplications. This package cannot see the library that has them. */
  public static void install(BiConsumer<long[], long[]> inField, PointMultiplier onCurve) {
    multiplier = inField;
    pointMultiplier = onCurve;
  }

  @Hook(
      kind = Hook.Kind.BODY,
      of =
          "sun/security/ec/ECOperations.multiply(Lsun/security/ec/point/AffinePoint;[B)"
              + "Lsun/security/ec/point/MutablePoint;")
  public static Object multiplyPoint(Object operations, Object point, byte[] factor) {
    return Objects.requireNonNull(pointMultiplier).multiply(operations, point, factor);
  }

  @Hook(kind = Hook.Kind.BODY, of = "com/sun/crypto/provider/GHASH.blockMult([J[J)V")
  public static void multiply(long[] state, long[] key) {
    Objects.requireNonNull(multiplier).accept(state, key);
  }
}
