// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.security.Provider;
import java.security.SecureRandomSpi;
import java.security.Security;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Makes every source of randomness of the JDK follow from one seed, that of keys included. */
public final class SeededRandom extends SecureRandomSpi {
  private static final long serialVersionUID = 1;

  private static final Random BYTES = new Random(0);
  private static final Comparator<Method> BY_NAME =
      Comparator.comparing(Method::getName)
          .thenComparing(method -> Arrays.toString(method.getParameterTypes()));

  /** Seeds the JDK. */
  public static void install(long seed) throws ReflectiveOperationException {
    BYTES.setSeed(new SplittableRandom(seed).nextLong());
    Security.insertProviderAt(new Seeded(), 1);
    counter("java.util.Random", "seedUniquifier").set(BYTES.nextLong());
    counter("java.util.SplittableRandom", "defaultGen").set(BYTES.nextLong());
    counter("java.util.concurrent.ThreadLocalRandom", "seeder").set(BYTES.nextLong());
  }

  private static AtomicLong counter(String type, String name) throws ReflectiveOperationException {
    return (AtomicLong) field(Class.forName(type), name).get(null);
  }

  /** Returns the state of a thread's generator, which may differ long before an event does. */
  static String describe(Thread thread) {
    try {
      return thread.threadId() + " " + field(Thread.class, "threadLocalRandomSeed").getLong(thread);
    } catch (ReflectiveOperationException e) {
      throw Scheduler.broken(e);
    }
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /**
   * Hashes the product's and the libraries' constants by name, because all identity hashes are
   * equal and would collide. The JDK's own constants may be in tables already.
   */
  @Hook(kind = Hook.Kind.BODY, of = "java/lang/Enum.hashCode()I")
  public static int hashOf(Enum<?> constant) {
    return constant.getDeclaringClass().getClassLoader() == null
        ? System.identityHashCode(constant)
        : constant.name().hashCode();
  }

  /** Does the same for the JDK's table of method types, which each lambda adds to. */
  @Hook(kind = Hook.Kind.BODY, of = "java/lang/invoke/MethodType.hashCode()I")
  public static int hashOf(MethodType type) {
    int hash = 31 + hashOf(type.returnType());
    for (int i = 0; i < type.parameterCount(); i++) {
      hash = 31 * hash + hashOf(type.parameterType(i));
    }
    return hash;
  }

  private static int hashOf(Class<?> type) {
    return type.getClassLoader() == null ? type.hashCode() : type.getName().hashCode();
  }

  /** The JVM lists the methods of a class by the addresses of their names in its memory. */
  @Hook(
      kind = Hook.Kind.AFTER,
      of =
          "jdk/internal/reflect/Reflection.filterMethods(Ljava/lang/Class;"
              + "[Ljava/lang/reflect/Method;)[Ljava/lang/reflect/Method;")
  public static Method[] sortMethods(Method[] methods) {
    Arrays.sort(methods, BY_NAME);
    return methods;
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
