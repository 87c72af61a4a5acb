// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.members;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.identity.enrollment.Enrollments;
import io.rhizome.node.keys.Roster;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Lists every admitted node, present or absent. Thread-safe; does not block. */
public final class KnownMembers {

  private final Supplier<MembershipView> membership;
  private final Supplier<Enrollments> enrollments;

  public KnownMembers(Supplier<MembershipView> membership, Supplier<Enrollments> enrollments) {
    this.membership = membership;
    this.enrollments = enrollments;
  }

  /** All admitted nodes, this one included, ordered by id. */
  public List<KnownMember> all() {
    MembershipView view = membership.get();
    return enrollments.get().nodes().stream()
        .map(
            entry ->
                view.member(entry.id())
                    .map(
                        seen ->
                            new KnownMember(
                                seen.id(),
                                seen.status().usable(),
                                0,
                                seen.state().labels(),
                                seen.state().models()))
                    .orElseGet(() -> neverSeen(entry)))
        .toList();
  }

  /** The admitted nodes that are away, ordered by id. */
  public List<KnownMember> absent() {
    return all().stream().filter(member -> !member.present()).toList();
  }

  private static KnownMember neverSeen(Roster.Entry entry) {
    SortedMap<String, String> labels = new TreeMap<>(entry.labels());
    labels.put("name", entry.name());
    return new KnownMember(entry.id(), false, 0, labels, List.of());
  }
}
