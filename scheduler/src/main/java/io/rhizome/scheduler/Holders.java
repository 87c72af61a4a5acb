// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/**
 * The nodes that hold a model, by version. A warm holder has the version loaded; a cold holder has
 * it only on disk. A cold holder that evicted the version reloads it for any request. Immutable and
 * shared by all requests until membership or residency changes, so routing cost does not grow with
 * the number of holders.
 *
 * <p><b>Version order.</b> The {@linkplain #leadingVersion leading version} comes first. Older
 * versions follow, newest first, and then the newer ones. Nodes that see the same holders agree on
 * the order. It chooses a name's version only until the mesh has a decision.
 */
public final class Holders {
  /** No holders. */
  public static final Holders NONE = new Holders(new TreeMap<>());

  private final SortedMap<Long, List<NodeId>> byVersion;
  private final SortedMap<Long, List<NodeId>> serving;
  private final SortedMap<Long, List<NodeId>> cold;
  private final SortedMap<Long, List<NodeId>> spares;
  private final boolean hasStandbys;

  /** The serving nodes that count in the version order. */
  private final SortedMap<Long, List<NodeId>> counted;

  /** Creates an index of warm holders only. */
  public Holders(SortedMap<Long, List<NodeId>> byVersion) {
    this(byVersion, Collections.emptySortedMap());
  }

  /**
   * Creates an index of warm and cold holders.
   *
   * @param byVersion the warm holders
   * @param cold the holders that must load the version first
   */
  public Holders(SortedMap<Long, List<NodeId>> byVersion, SortedMap<Long, List<NodeId>> cold) {
    this(byVersion, Collections.emptySortedMap(), cold);
  }

  /**
   * Creates an index of warm, evicted and cold holders.
   *
   * @param byVersion the warm holders
   * @param evicted the holders that reload the version for any request
   * @param cold the holders that must load the version first, including {@code evicted}
   */
  public Holders(
      SortedMap<Long, List<NodeId>> byVersion,
      SortedMap<Long, List<NodeId>> evicted,
      SortedMap<Long, List<NodeId>> cold) {
    this(byVersion, evicted, cold, Collections.emptySortedMap(), false);
  }

  /**
   * Creates an index of a model that placement maintains.
   *
   * @param spares the cold holders that load the version if its warm holders are lost
   * @param hasStandbys true if evicted holders are standbys. They take over as soon as the warm
   *     holders have failed a request, and count in the version order only in place of those.
   */
  public Holders(
      SortedMap<Long, List<NodeId>> byVersion,
      SortedMap<Long, List<NodeId>> evicted,
      SortedMap<Long, List<NodeId>> cold,
      SortedMap<Long, List<NodeId>> spares,
      boolean hasStandbys) {
    this.hasStandbys = hasStandbys;
    SortedMap<Long, List<NodeId>> all = evicted.isEmpty() ? byVersion : merged(byVersion, evicted);
    counted = hasStandbys ? withoutStandbys(byVersion, evicted) : all;
    Comparator<Long> order =
        all.isEmpty() ? order(cold, cold.keySet()) : order(counted, all.keySet());
    this.spares = ordered(spares, order);
    this.byVersion = ordered(byVersion, order);
    this.serving = evicted.isEmpty() ? this.byVersion : ordered(all, order);
    this.cold = ordered(cold, order);
  }

  private static SortedMap<Long, List<NodeId>> withoutStandbys(
      SortedMap<Long, List<NodeId>> warm, SortedMap<Long, List<NodeId>> evicted) {
    SortedMap<Long, List<NodeId>> counted = new TreeMap<>(warm);
    evicted.forEach((version, nodes) -> counted.putIfAbsent(version, nodes.subList(0, 1)));
    return counted;
  }

  private static SortedMap<Long, List<NodeId>> merged(
      SortedMap<Long, List<NodeId>> some, SortedMap<Long, List<NodeId>> others) {
    SortedMap<Long, List<NodeId>> merged = new TreeMap<>(some);
    others.forEach((version, nodes) ->
        merged.merge(
            version,
            nodes,
            (a, b) -> Stream.of(a, b).flatMap(List::stream).sorted().distinct().toList()));
    return merged;
  }

  private static SortedMap<Long, List<NodeId>> ordered(
      SortedMap<Long, List<NodeId>> nodes, Comparator<Long> order) {
    SortedMap<Long, List<NodeId>> ordered = new TreeMap<>(order);
    nodes.forEach((version, ids) -> ordered.put(version, new SortedIds(ids)));
    return Collections.unmodifiableSortedMap(ordered);
  }

  /** Returns the version order, considering only the given versions. */
  private static Comparator<Long> order(SortedMap<Long, List<NodeId>> nodes, Set<Long> versions) {
    long leading =
        leadingVersion(versions, version -> nodes.getOrDefault(version, List.of()).size());
    return (one, other) -> {
      int byNewer = Boolean.compare(one > leading, other > leading);
      return byNewer != 0 ? byNewer : Long.compare(other, one);
    };
  }

  /**
   * Returns the newest version that has more than half as many copies as each older one, which
   * releases without decisions answer with; 0 if none has a copy.
   */
  public static long leadingVersion(Set<Long> versions, LongUnaryOperator copies) {
    long leading = 0;
    long most = 0;
    for (long version : new TreeSet<>(versions)) {
      long count = copies.applyAsLong(version);
      leading = 2 * count > most ? version : leading;
      most = Math.max(most, count);
    }
    return leading;
  }

  /** True if no node has any version. */
  public boolean isEmpty() {
    return byVersion.isEmpty() && cold.isEmpty();
  }

  /** The warm holders of each version, the leading version first; random access, ordered by id. */
  public SortedMap<Long, List<NodeId>> byVersion() {
    return byVersion;
  }

  /**
   * The nodes that serve each version, the leading version first: those that have it loaded, and
   * those that evicted it.
   */
  public SortedMap<Long, List<NodeId>> serving() {
    return serving;
  }

  /**
   * Picks the versions that some node serves, else those that are on a disk, else all. They are in
   * the order that they would have if there were no others.
   */
  public List<Long> available(Set<Long> versions) {
    SortedMap<Long, List<NodeId>> nodes =
        versions.stream().anyMatch(serving.keySet()::contains) ? counted : cold;
    List<Long> held = versions.stream().filter(nodes.keySet()::contains).toList();
    return (held.isEmpty() ? versions : held).stream().sorted(order(nodes, versions)).toList();
  }

  /** True if a request for a version, or for any with 0, has a second warm holder to go to. */
  boolean hasSeveralWarm(long version) {
    int count = 0;
    for (List<NodeId> nodes : wanted(version).values()) {
      count += nodes.size();
    }
    return count > 1;
  }

  /** True if the node must load the version before running it. */
  boolean isCold(long version, NodeId node) {
    return contains(cold, version, node) && !contains(byVersion, version, node);
  }

  private static boolean contains(
      SortedMap<Long, List<NodeId>> holders, long version, NodeId node) {
    List<NodeId> nodes = holders.isEmpty() ? null : holders.get(version);
    return nodes != null && nodes.contains(node);
  }

  /** The versions that some node holds, warm or cold, oldest first. */
  public NavigableSet<Long> versions() {
    NavigableSet<Long> versions = new TreeSet<>();
    versions.addAll(byVersion.keySet());
    versions.addAll(cold.keySet());
    return versions;
  }

  /** All holders of that version, warm and cold; 0 for any version. */
  public SortedSet<NodeId> all(long version) {
    SortedSet<NodeId> all = new TreeSet<>();
    wanted(version).values().forEach(nodes -> all.addAll(nodes));
    wantedCold(version).values().forEach(nodes -> all.addAll(nodes));
    return all;
  }

  /** The warm holders of a version, or of all versions for 0. */
  SortedMap<Long, List<NodeId>> wanted(long version) {
    return wanted(byVersion, version);
  }

  /** The warm and evicted holders of a version, or of all versions for 0. */
  SortedMap<Long, List<NodeId>> wantedServing(long version) {
    return wanted(serving, version);
  }

  /** True if a cold holder loads a version, or any for 0, once its warm holders are lost. */
  public boolean hasSpares(long version) {
    return !wantedSpares(version).isEmpty();
  }

  /** The spare holders of a version, or of all versions for 0. */
  SortedMap<Long, List<NodeId>> wantedSpares(long version) {
    return wanted(spares, version);
  }

  boolean hasStandbys() {
    return hasStandbys;
  }

  /** The cold holders of a version, or of all versions for 0. */
  SortedMap<Long, List<NodeId>> wantedCold(long version) {
    return wanted(cold, version);
  }

  private static SortedMap<Long, List<NodeId>> wanted(
      SortedMap<Long, List<NodeId>> holders, long version) {
    if (version == 0) {
      return holders;
    }
    List<NodeId> nodes = holders.get(version);
    if (nodes == null) {
      return Collections.emptySortedMap();
    }
    SortedMap<Long, List<NodeId>> one = new TreeMap<>();
    one.put(version, nodes);
    return Collections.unmodifiableSortedMap(one);
  }
}
