// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Runs a check on valid inputs, on mutations of them and on random bytes. The inputs are the same
 * in every run, unless {@code -Drhizome.fuzz.seed} is set.
 *
 * <p>It writes the valid inputs to {@code target/fuzz/CLASS}, as the first corpus for Jazzer.
 */
public final class Fuzzer {
  private static final long SEED = Long.getLong("rhizome.fuzz.seed", 1);

  /** The growth of an inflated input: enough to show quadratic work and deep recursion. */
  private static final int INFLATION_BYTES = 128 << 10;

  private static final int INFLATE_EVERY = 100;
  private static final byte[] EXTREMES = {0, 1, 0x7f, (byte) 0x80, (byte) 0xff};

  /** Lengths near the limit of an int: as a varint, big-endian, little-endian and in decimal. */
  private static final List<byte[]> HUGE_LENGTHS =
      Stream.of("ffffffff07", "7fffffff", "ffffff7f", "32313437343833363437")
          .map(HexFormat.of()::parseHex)
          .toList();

  private final Random random = new Random(SEED);
  private final List<byte[]> valid;

  /** The check of one input. */
  public interface Check {
    /** Throws if the parser misbehaves, and returns whether it accepted the input. */
    boolean accepts(byte[] input) throws Exception;
  }

  private Fuzzer(List<byte[]> valid) {
    this.valid = valid;
  }

  /** Requires that the valid inputs are accepted, then checks {@code count} other inputs. */
  public static void run(Class<?> test, Check check, int count, List<byte[]> valid)
      throws Exception {
    Path corpus = Files.createDirectories(Path.of("target", "fuzz", test.getSimpleName()));
    for (int i = 0; i < valid.size(); i++) {
      Files.write(corpus.resolve("valid-" + i), valid.get(i));
      assertThat(check.accepts(valid.get(i))).as("valid input %d is accepted", i).isTrue();
    }
    Fuzzer fuzzer = new Fuzzer(valid);
    for (int i = 0; i < count; i++) {
      byte[] input = i % INFLATE_EVERY == 0 ? fuzzer.inflate(fuzzer.pickValid()) : fuzzer.next();
      try {
        check.accepts(input);
      } catch (Exception | AssertionError | StackOverflowError e) {
        Path saved = Files.write(corpus.resolve("failed"), input);
        throw new AssertionError("seed %d, input %d, saved as %s".formatted(SEED, i, saved), e);
      }
    }
  }

  /** Encodes texts as UTF-8. */
  public static List<byte[]> utf8(String... texts) {
    return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
  }

  /** Cuts a stream into chunks of one size, which depends on its content: 1 to 4,096 bytes. */
  public static List<byte[]> chunks(byte[] stream) {
    int size = 1 << Math.floorMod(Arrays.hashCode(stream), 13);
    List<byte[]> chunks = new ArrayList<>();
    for (int from = 0; from < stream.length; from += size) {
      chunks.add(Arrays.copyOfRange(stream, from, Math.min(stream.length, from + size)));
    }
    return chunks;
  }

  private byte[] pickValid() {
    return valid.get(random.nextInt(valid.size()));
  }

  private byte[] next() {
    if (random.nextInt(16) == 0) {
      return randomBytes(random.nextInt(256));
    }
    byte[] input = pickValid();
    for (int changes = 1 + random.nextInt(3); changes > 0 && input.length > 0; changes--) {
      input = mutate(input);
    }
    return input;
  }

  private byte[] mutate(byte[] input) {
    int at = random.nextInt(input.length);
    int length = Math.min(input.length - at, 1 << random.nextInt(4));
    return switch (random.nextInt(8)) {
      case 0 -> replace(input, at, 1, (byte) (input[at] ^ (1 << random.nextInt(Byte.SIZE))));
      case 1 -> replace(input, at, length, randomBytes(length));
      case 2 -> {
        byte[] extreme = new byte[length];
        Arrays.fill(extreme, EXTREMES[random.nextInt(EXTREMES.length)]);
        yield replace(input, at, length, extreme);
      }
      case 3 -> replace(input, at, length);
      case 4 -> replace(input, at, 0, slice(pickValid()));
      case 5 -> replace(input, at, length, slice(pickValid()));
      case 6 -> replace(input, at, length, HUGE_LENGTHS.get(random.nextInt(HUGE_LENGTHS.size())));
      default -> Arrays.copyOf(input, at);
    };
  }

  /** Repeats a few bytes in place, which makes long names, long lists and deep nesting. */
  private byte[] inflate(byte[] input) {
    int at = random.nextInt(input.length);
    int period = Math.min(input.length - at, random.nextBoolean() ? 1 : 1 + random.nextInt(32));
    byte[] repeated = new byte[INFLATION_BYTES / period * period];
    for (int i = 0; i < repeated.length; i++) {
      repeated[i] = input[at + i % period];
    }
    return replace(input, at, 0, repeated);
  }

  private byte[] slice(byte[] input) {
    int from = random.nextInt(input.length);
    return Arrays.copyOfRange(input, from, Math.min(input.length, from + 1 + random.nextInt(32)));
  }

  private byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  private static byte[] replace(byte[] input, int at, int length, byte... replacement) {
    return ByteBuffer.allocate(input.length - length + replacement.length)
        .put(input, 0, at)
        .put(replacement)
        .put(input, at + length, input.length - at - length)
        .array();
  }
}
