// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Remembers the unloads and removals that a holder missed, so that they are repeated when it is
 * back. Thread-safe. A method that changes the entries writes a small file.
 */
final class MissedWithdrawals {
  private static final StateFormat<String> FORMAT = StateFormat.derived(StateFormat.Codec.TEXT);

  /** The most entries. The oldest are forgotten. Enough for 5,000 nodes to miss three each. */
  static final int MAX_ENTRIES = 16_384;

  private static final GrowthLimit ENTRIES =
      new GrowthLimit(
          ProblemKind.NODE_LIMIT_NEAR,
          "unloads and removals for absent nodes",
          MAX_ENTRIES,
          "beyond that the oldest are forgotten, and their copies return; retire the nodes that are gone, or give further such commands to another node");

  /**
   * The ticks in a row after which an entry ends, if its node is back or the version is served
   * again. They outlast a node's start, and the copies that placement makes of its copy meanwhile.
   */
  static final int LAST_TICKS = 15;

  private static final Pattern LINE =
      Pattern.compile("([a-z2-7]{51}[aq]) (unload|rm) (\\S+) (\\d{1,18})");

  private final StateFile<String> file;
  private final Supplier<List<KnownMember>> members;

  /** The ticks that each entry has used up. */
  private final Map<Entry, Integer> entries = new LinkedHashMap<>();

  private volatile int entryCount;

  /** The unload of a version, or its removal if {@code deleteFiles} is true. */
  record Withdrawal(VersionKey key, boolean deleteFiles) {
    private boolean affects(KnownMember member) {
      return holds(member, held -> deleteFiles || held.state().isServed());
    }

    private boolean isServedBy(KnownMember member) {
      return holds(member, held -> held.state().isServed());
    }

    private boolean holds(KnownMember member, Predicate<Residency> how) {
      return member.models().stream()
          .filter(held -> held.model().equals(key.model()) && held.version() == key.version())
          .anyMatch(how);
    }
  }

  private record Entry(NodeId node, Withdrawal withdrawal) {
    String line() {
      VersionKey key = withdrawal.key();
      String command = withdrawal.deleteFiles() ? "rm" : "unload";
      return node + " " + command + " " + key.model() + " " + key.version() + "\n";
    }
  }

  /** Reads the file. Lines that are not understood are skipped. */
  MissedWithdrawals(StateDirectory state, Supplier<List<KnownMember>> members) {
    this.file = state.file("missed-withdrawals", FORMAT);
    this.members = members;
    for (String line : file.read().orElse("").lines().toList()) {
      Matcher parts = LINE.matcher(line);
      if (parts.matches()) {
        VersionKey key = new VersionKey(parts.group(3), Long.parseLong(parts.group(4)));
        Withdrawal withdrawal = new Withdrawal(key, parts.group(2).equals("rm"));
        entries.put(new Entry(NodeId.parse(parts.group(1)), withdrawal), 0);
      }
    }
    entryCount = entries.size();
  }

  /** Notes the withdrawals for their holders that are away, or are among the {@code silent}. */
  synchronized void add(List<Withdrawal> withdrawals, Collection<NodeId> silent) {
    boolean changed = false;
    for (KnownMember member : members.get()) {
      for (Withdrawal withdrawal : withdrawals) {
        if ((!member.present() || silent.contains(member.id())) && withdrawal.affects(member)) {
          changed |= entries.put(new Entry(member.id(), withdrawal), 0) == null;
        }
      }
    }
    while (entries.size() > MAX_ENTRIES) {
      entries.remove(entries.keySet().iterator().next());
    }
    if (changed) {
      save();
    }
  }

  /** Lets time pass, and returns the withdrawals to repeat now. */
  synchronized Set<Withdrawal> tick() {
    if (entries.isEmpty()) {
      return Set.of();
    }
    List<KnownMember> all = members.get();
    List<KnownMember> present = all.stream().filter(KnownMember::present).toList();
    Map<NodeId, Boolean> presence = new HashMap<>();
    all.forEach(member -> presence.put(member.id(), member.present()));
    // Many entries share a withdrawal, so the members are searched once for each.
    Map<Withdrawal, Boolean> affecting = new HashMap<>();
    Map<Withdrawal, Boolean> served = new HashMap<>();
    Set<Withdrawal> due = new LinkedHashSet<>();
    for (Map.Entry<Entry, Integer> each : entries.entrySet()) {
      NodeId node = each.getKey().node();
      Withdrawal withdrawal = each.getKey().withdrawal();
      boolean back = presence.getOrDefault(node, false);
      boolean retired = !presence.containsKey(node);
      if (back
          && affecting.computeIfAbsent(
              withdrawal, one -> present.stream().anyMatch(one::affects))) {
        due.add(withdrawal);
      }
      boolean ending =
          back
              || retired
              || served.computeIfAbsent(
                  withdrawal, one -> present.stream().anyMatch(one::isServedBy));
      each.setValue(ending ? each.getValue() + 1 : 0);
    }
    if (entries.values().removeIf(ticks -> ticks >= LAST_TICKS)) {
      save();
    }
    return Collections.unmodifiableSet(due);
  }

  /** Does not wait for a write of the file. */
  Optional<Problem> limitProblem() {
    return ENTRIES.checkOwn("unloads", entryCount);
  }

  /** Tolerates a failed write, since unloads must work on a full disk. */
  private void save() {
    entryCount = entries.size();
    file.writeEventually(String.join("", entries.keySet().stream().map(Entry::line).toList()));
  }
}
