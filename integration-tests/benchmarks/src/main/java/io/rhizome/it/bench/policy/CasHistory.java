// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that compare-and-set operations on registers are linearizable: each takes effect
 * atomically between its invocation and its response. A register's value is the version that last
 * changed it.
 *
 * <p>Versions are unique and increasing, so the order of operations on a register is known. Writes
 * are ordered by version. Each write is followed, in any order, by the rejected operations that
 * observed its version. A history is linearizable if each write expected the preceding version and
 * no operation returned before an earlier one was invoked. With unique values and a known write
 * order, this linear-time check is sufficient (Gibbons and Korach, "Testing Shared Memories",
 * 1997).
 *
 * <p>Not thread-safe.
 */
final class CasHistory {
  /** The version of a register that was never written. */
  static final long ABSENT = 0;

  /** The response time of a call that took effect without a response. */
  static final long NEVER = Long.MAX_VALUE;

  private final SortedMap<String, List<Call>> registers = new TreeMap<>();

  /**
   * A call that is known to have taken effect.
   *
   * @param expected the version that the caller expected
   * @param versionAfter the register's version after the call: the new or the conflicting version
   * @param wrote true if the call changed the register
   * @param calledNanos the invocation time
   * @param answeredNanos the response time on the same clock, or {@link #NEVER}
   */
  private record Call(
      long expected, long versionAfter, boolean wrote, long calledNanos, long answeredNanos) {}

  /** Records a successful write. */
  void wrote(String register, long expected, long made, long calledNanos, long answeredNanos) {
    add(register, new Call(expected, made, true, calledNanos, answeredNanos));
  }

  /** Records a call that was rejected because of a version conflict. */
  void refused(String register, long expected, long found, long calledNanos, long answeredNanos) {
    add(register, new Call(expected, found, false, calledNanos, answeredNanos));
  }

  private void add(String register, Call call) {
    registers.computeIfAbsent(register, _ -> new ArrayList<>()).add(call);
  }

  /** Returns the number of calls. */
  int size() {
    return registers.values().stream().mapToInt(List::size).sum();
  }

  /** Returns the first violation, or empty if the history is linearizable. */
  Optional<String> fault() {
    for (var register : registers.entrySet()) {
      Optional<String> fault = fault(register.getValue());
      if (fault.isPresent()) {
        return Optional.of(register.getKey() + ": " + fault.get());
      }
    }
    return Optional.empty();
  }

  private static Optional<String> fault(List<Call> calls) {
    List<Call> order = new ArrayList<>(calls);
    order.sort(
        Comparator.comparingLong(Call::versionAfter)
            .thenComparing((Call call) -> !call.wrote)
            .thenComparingLong(Call::calledNanos));
    long version = ABSENT;
    LatestCall before = new LatestCall();
    LatestCall within = new LatestCall();
    for (Call call : order) {
      if (call.wrote) {
        if (call.expected != version || call.versionAfter == version) {
          return Optional.of("%s took effect upon version %d".formatted(call, version));
        }
        version = call.versionAfter;
        before.join(within);
        within = new LatestCall();
        before.add(call);
      } else {
        if (call.versionAfter != version) {
          return Optional.of("%s found a version that was never written".formatted(call));
        }
        if (call.expected == version) {
          return Optional.of("%s was refused although the version matched".formatted(call));
        }
        within.add(call);
      }
      Call late = before.latest;
      if (late != null && call.answeredNanos < late.calledNanos) {
        return Optional.of(
            "%s was answered before %s was called, whose effect came first".formatted(call, late));
      }
    }
    return Optional.empty();
  }

  /** Tracks the most recently invoked call of a group. */
  private static final class LatestCall {
    @Nullable Call latest;

    void add(Call call) {
      if (latest == null || call.calledNanos > latest.calledNanos) {
        latest = call;
      }
    }

    void join(LatestCall other) {
      if (other.latest != null) {
        add(other.latest);
      }
    }
  }
}
