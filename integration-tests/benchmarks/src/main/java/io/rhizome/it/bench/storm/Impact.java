// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.util.Set;

/**
 * The failures that a fault excuses.
 *
 * @param effect what the fault does to the hosts
 * @param severedLinks the pairs of hosts, from {@link #link}, between which no call can pass
 * @param brokenLinks the pairs of hosts whose calls must go through a third node
 */
record Impact(Effect effect, Set<String> hosts, Set<String> severedLinks, Set<String> brokenLinks) {
  static final Impact NONE = on(Effect.NONE);

  /** The effect of a fault on a node. */
  enum Effect {
    NONE,
    /** The node does nothing at all. */
    DOWN,
    /** The node runs no requests, but passes on those of its clients. */
    NOT_SERVING,
    /** The node serves, but cannot write to its disk. */
    DISK
  }

  static Impact on(Effect effect, String... hosts) {
    return new Impact(effect, Set.of(hosts), Set.of(), Set.of());
  }

  /** Names the link between two hosts, in both directions. */
  static String link(String one, String other) {
    return one.compareTo(other) < 0 ? one + "-" + other : other + "-" + one;
  }

  boolean has(Effect wanted, String host) {
    return effect == wanted && hosts.contains(host);
  }
}
