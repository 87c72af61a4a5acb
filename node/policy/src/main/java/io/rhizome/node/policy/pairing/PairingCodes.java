// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import io.rhizome.node.base.runtime.ClockReading;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The newest codes of this node. They are never stored, so a restart ends them all. Ended codes
 * stay until newer ones replace them, so that a late user learns the reason. Thread-safe.
 */
public final class PairingCodes {
  static final int MAX_CODES = 16;

  private final NodeRuntime runtime;
  private final Map<String, OpenCode> oldestFirst = new LinkedHashMap<>();

  public PairingCodes(NodeRuntime runtime) {
    this.runtime = runtime;
  }

  ClockReading now() {
    return ClockReading.of(runtime);
  }

  synchronized OpenCode create(PairingOffer offer) {
    PairingCode code = PairingCode.generate();
    while (oldestFirst.containsKey(code.id())) {
      code = PairingCode.generate();
    }
    if (oldestFirst.size() == MAX_CODES) {
      oldestFirst.remove(oldestFirst.keySet().iterator().next());
    }
    OpenCode open = new OpenCode(code, offer, now());
    oldestFirst.put(code.id(), open);
    return open;
  }

  synchronized Optional<OpenCode> find(String id) {
    return Optional.ofNullable(oldestFirst.get(id));
  }

  /** Returns whether some machine may still be looking for this node. */
  public synchronized boolean hasLiveCode() {
    return oldestFirst.values().stream()
        .anyMatch(open -> open.describe(now()).getSecondsLeft() > 0);
  }
}
