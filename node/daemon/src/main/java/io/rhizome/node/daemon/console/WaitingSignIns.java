// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.console;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.runtime.ClockReading;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The encrypted sign-ins whose links no browser has opened yet. Each is handed out once, so a link
 * in a browser's history is useless. Thread-safe and non-blocking.
 */
public final class WaitingSignIns {
  /** Long enough to carry a link to another device. */
  static final Duration KEPT = Duration.ofMinutes(10);

  /** A further sign-in displaces the oldest. */
  static final int MAX_WAITING = 32;

  private final Supplier<ClockReading> clock;
  private final Map<ByteString, Waiting> byId = new LinkedHashMap<>();

  private record Waiting(ByteString sealed, ClockReading offered) {}

  public WaitingSignIns(Supplier<ClockReading> clock) {
    this.clock = clock;
  }

  synchronized void offer(ByteString id, ByteString sealed) {
    dropOverdue();
    if (byId.size() == MAX_WAITING) {
      byId.remove(byId.keySet().iterator().next());
    }
    byId.put(id, new Waiting(sealed, clock.get()));
  }

  synchronized Optional<ByteString> take(ByteString id) {
    dropOverdue();
    return Optional.ofNullable(byId.remove(id)).map(Waiting::sealed);
  }

  private void dropOverdue() {
    ClockReading now = clock.get();
    byId.values().removeIf(waiting -> now.since(waiting.offered()).compareTo(KEPT) > 0);
  }
}
