// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * The promise of a parser for any input: it returns or refuses with a declared exception and a
 * short message, and its memory and CPU time grow at most linearly with the input.
 *
 * @param fixedBytes the bytes that it may allocate for any input, garbage included
 * @param bytesPerInputByte the further bytes that it may allocate for each byte of input
 * @param refusals the declared exceptions; their subclasses do not count
 */
public record ParserContract(
    long fixedBytes, long bytesPerInputByte, Set<Class<? extends Exception>> refusals) {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** The CPU time is far above that of any linear parser, so that a slow machine passes too. */
  private static final long FIXED_NANOS = 1_000_000_000;

  private static final long NANOS_PER_ALLOWED_BYTE = 100;
  private static final int MAX_MESSAGE_CHARACTERS = 2_000;

  /**
   * Runs a parser on this thread and fails if it breaks the contract. May run it twice.
   *
   * @return the parser's result; empty if it refused
   */
  public <T> Optional<T> parse(byte[] input, Callable<T> parser) {
    long maxBytes = fixedBytes + bytesPerInputByte * input.length;
    long maxNanos = FIXED_NANOS + NANOS_PER_ALLOWED_BYTE * maxBytes;
    Run<T> run = run(parser);
    if (run.bytes() > maxBytes || run.nanos() > maxNanos) {
      // The first run of a code path also loads its classes.
      run = run(parser);
      assertThat(run.bytes()).as("bytes allocated for %d", input.length).isLessThan(maxBytes);
      assertThat(run.nanos()).as("CPU nanoseconds for %d bytes", input.length).isLessThan(maxNanos);
    }
    return Optional.ofNullable(run.result());
  }

  private record Run<T>(@Nullable T result, long bytes, long nanos) {}

  private <T> Run<T> run(Callable<T> parser) {
    long startBytes = THREADS.getCurrentThreadAllocatedBytes();
    long startNanos = THREADS.getCurrentThreadCpuTime();
    T result = null;
    try {
      result = parser.call();
    } catch (Exception e) {
      if (!refusals.contains(e.getClass())) {
        throw new AssertionError("an undeclared exception: " + e, e);
      }
      String message = e.getMessage();
      if (message == null || message.length() > MAX_MESSAGE_CHARACTERS) {
        throw new AssertionError("a refusal without a short message", e);
      }
    }
    return new Run<>(
        result,
        THREADS.getCurrentThreadAllocatedBytes() - startBytes,
        THREADS.getCurrentThreadCpuTime() - startNanos);
  }
}
