// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.util.List;
import java.util.Locale;

/** The kinds of fault in a storm, each with the hosts that it can be aimed at. */
enum FaultKind {
  KILL(Target.NODE, Layout.HOSTS),
  FREEZE(Target.NODE, Layout.HOSTS),
  PAUSE(Target.NODE, Layout.NEW_FOUNDERS),
  FULL_DISK(Target.NODE, Layout.NEW_FOUNDERS),
  READ_ONLY_DISK(Target.NODE, Layout.NEW_FOUNDERS),
  /** Peers report a wrong clock. Those of b1 may all run the last release, which need not. */
  WRONG_CLOCK(Target.NODE, List.of("a1", "a2", "c1")),
  STOP_LEADER(Target.ANY_NODE, Layout.FOUNDERS),
  KILL_ALL(Target.ANY_NODE, Layout.FOUNDERS),
  CUT_SITE(Target.SURROUNDINGS, List.of("a1", "b1", "c1", "d1")),
  BROKEN_LINK(Target.SURROUNDINGS, Layout.NEW_FOUNDERS),
  ONE_WAY_LINK(Target.SURROUNDINGS, Layout.NEW_FOUNDERS),
  SPLIT_SITE(Target.SURROUNDINGS, List.of("a1", "a2", "b1")),
  THIN_LINK(Target.SURROUNDINGS, List.of("a1", "b1", "c1", "d1")),
  NAT_RESET(Target.SURROUNDINGS, List.of(Layout.BEHIND_NAT)),
  SILENT_ENGINE(Target.SURROUNDINGS, Layout.ENGINE_HOSTS),
  STOPPED_BROKER(Target.SURROUNDINGS, List.of("b1")),
  FAILING_WEBHOOK(Target.SURROUNDINGS, List.of("b1"));

  /** The target of a fault. */
  enum Target {
    /** The node on the chosen host. */
    NODE,
    /** Nodes that the plan cannot name. */
    ANY_NODE,
    /** A link or another program near the chosen host. */
    SURROUNDINGS
  }

  private final Target target;

  @SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
  private final List<String> hosts;

  FaultKind(Target target, List<String> hosts) {
    this.target = target;
    this.hosts = hosts;
  }

  Target target() {
    return target;
  }

  List<String> hosts() {
    return hosts;
  }

  /** Returns the name in the history, such as {@code full-disk}. */
  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
