// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes the tags of AES-GCM faster, with the same results. Without the optimizing compiler, the
 * JDK multiplies bit by bit.
 */
public final class CipherHooks {
  private static @Nullable BiConsumer<long[], long[]> multiplier;

  private CipherHooks() {}

  /** Sets the multiplication in GCM's field. This package cannot see the library that has it. */
  public static void install(BiConsumer<long[], long[]> multiplication) {
    multiplier = multiplication;
  }

  @Hook(kind = Hook.Kind.BODY, of = "com/sun/crypto/provider/GHASH.blockMult([J[J)V")
  public static void multiply(long[] state, long[] key) {
    Objects.requireNonNull(multiplier).accept(state, key);
  }
}
