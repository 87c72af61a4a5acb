// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists every enrolled node, present or absent. A leaf lists the nodes of other leaves only after
 * {@link FarMembers#findAll}. Thread-safe; does not block.
 */
public final class KnownMembers {
  private final Sightings sightings;
  private final Supplier<EnrollmentView> enrollments;
  private final FarMembers far;

  public KnownMembers(Sightings sightings, Supplier<EnrollmentView> enrollments, FarMembers far) {
    this.far = far;
    this.sightings = sightings;
    this.enrollments = enrollments;
  }

  /** All enrolled nodes, this one included, ordered by id. */
  public List<KnownMember> all() {
    SortedMap<NodeId, Sighting> seen = sightings.current();
    return listed().map(entry -> describe(entry, seen.get(entry.id()))).toList();
  }

  /** The enrolled nodes that are away, ordered by id. */
  public List<KnownMember> absent() {
    return all().stream().filter(member -> !member.present()).toList();
  }

  /** The rights of an enrolled node. */
  public NodeRights rights(NodeId node) {
    return enrollments.get().rights(node);
  }

  /** Counts the operators' keys that the mesh enrolls. */
  public int countOperators() {
    return enrollments.get().operators().size();
  }

  /** Counts the enrolled nodes with that status. */
  public long count(Presence status) {
    SortedMap<NodeId, Sighting> seen = sightings.current();
    return listed()
        .map(entry -> seen.get(entry.id()))
        .filter(last -> status == (last == null ? Presence.ABSENT : last.presence()))
        .count();
  }

  /** The details of the members that have been seen. */
  public Sightings sightings() {
    return sightings;
  }

  public FarMembers far() {
    return far;
  }

  private Stream<Roster.Entry> listed() {
    return enrollments.get().nodes().stream().filter(entry -> !far.isUnlisted(entry.id()));
  }

  private static KnownMember describe(Roster.Entry entry, @Nullable Sighting last) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("name", entry.name());
    if (last != null) {
      labels.putAll(last.state().labels());
    }
    labels.putAll(entry.labels());
    if (last == null) {
      return new KnownMember(entry.id(), false, 0, labels, List.of());
    }
    return last.presence().isPresent()
        ? new KnownMember(entry.id(), true, 0, labels, last.state().models())
        : new KnownMember(entry.id(), false, last.seenMillis(), labels, last.allModels());
  }
}
