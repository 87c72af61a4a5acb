// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import java.lang.reflect.Field;
import java.security.Provider;
import java.security.SecureRandomSpi;
import java.security.Security;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Makes every source of randomness of the JDK follow from one seed, that of keys included. */
public final class SeededRandom extends SecureRandomSpi {
  private static final long serialVersionUID = 1;

  /** A number of identity hashes that the JVM's start stays below. */
  private static final int FIRST_HASH = 1 << 16;

  private static final Random BYTES = new Random(0);

  /** Seeds the JDK. The JVM must count its identity hashes up, as with {@code -XX:hashCode=3}. */
  public static void install(long seed) throws ReflectiveOperationException {
    BYTES.setSeed(new SplittableRandom(seed).nextLong());
    Security.insertProviderAt(new Seeded(), 1);
    counter("java.util.Random", "seedUniquifier").set(BYTES.nextLong());
    counter("java.util.SplittableRandom", "defaultGen").set(BYTES.nextLong());
    counter("java.util.concurrent.ThreadLocalRandom", "seeder").set(BYTES.nextLong());
    while (System.identityHashCode(new Object()) < FIRST_HASH) {
      // The JVM's start takes a varying number of them.
    }
  }

  private static AtomicLong counter(String type, String name) throws ReflectiveOperationException {
    Field field = Class.forName(type).getDeclaredField(name);
    field.setAccessible(true);
    return (AtomicLong) field.get(null);
  }

  /**
   * Hashes the product's and the libraries' constants by name. Identity hashes repeat too, but they
   * shift with the class path.
   */
  @Hook(kind = Hook.Kind.BODY, of = "java/lang/Enum.hashCode()I")
  public static int hashOf(Enum<?> constant) {
    return constant.getDeclaringClass().getClassLoader() == null
        ? System.identityHashCode(constant)
        : constant.name().hashCode();
  }

  /** Atomix mixes a class into the hash of a member, and sends to members in the order of that. */
  @Hook(kind = Hook.Kind.CALL, of = "java/util/Objects.hash([Ljava/lang/Object;)I")
  public static int hashOfAll(@Nullable Object[] values) {
    int hash = 1;
    for (Object value : values) {
      hash = 31 * hash + Objects.hashCode(value instanceof Class<?> type ? type.getName() : value);
    }
    return hash;
  }

  /** The order of {@link Set#of} and {@link Map#of}, which the JDK varies from run to run. */
  @Hook(kind = Hook.Kind.FIELD, of = "java/util/ImmutableCollections.SALT32L")
  public static long salt() {
    return 1;
  }

  @Hook(kind = Hook.Kind.FIELD, of = "java/util/ImmutableCollections.REVERSE")
  public static boolean reverse() {
    return false;
  }

  @Override
  protected void engineSetSeed(byte[] seed) {}

  @Override
  protected void engineNextBytes(byte[] bytes) {
    BYTES.nextBytes(bytes);
  }

  @Override
  protected byte[] engineGenerateSeed(int length) {
    byte[] seed = new byte[length];
    BYTES.nextBytes(seed);
    return seed;
  }

  private static final class Seeded extends Provider {
    private static final long serialVersionUID = 1;

    Seeded() {
      super("Seeded", "1", "predictable bytes, for storms only");
      put("SecureRandom.Seeded", SeededRandom.class.getName());
    }
  }
}
