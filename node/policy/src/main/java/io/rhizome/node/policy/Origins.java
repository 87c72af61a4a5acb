// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * Keeps the {@link Origin} of each resource. The origin of a deleted resource is its
 * <em>tombstone</em>, which proves the deletion to a node that was away.
 */
public final class Origins {

  private Origins() {}

  /** Updates the origins for a record that has just been applied to the resources. */
  static void update(
      SortedMap<ResourceKey, Origin> origins,
      SortedMap<ResourceKey, Resource> resources,
      PolicyRecord record) {
    Origin origin = record.origin();
    record.changes().forEach(change -> origins.remove(change.key()));
    if (origin == null) {
      return;
    }
    Proposal proposal = origin.proposal();
    for (Change change : proposal.changes()) {
      if (!proposal.isEndorsement() && !record.changes().contains(change)) {
        continue; // An excerpt leaves this resource out.
      }
      if (resources.containsKey(change.key())) {
        origins.put(change.key(), origin);
      } else if (change.body() == null && proposal.proof().by() == Proof.By.OPERATOR) {
        // A node deletes only what its revocation explains, and must not evict others' tombstones.
        origins.put(change.key(), origin);
        evictTombstone(origins, resources, change.key().kind());
      }
    }
  }

  private static void evictTombstone(
      SortedMap<ResourceKey, Origin> origins, Map<ResourceKey, Resource> resources, String kind) {
    List<Map.Entry<ResourceKey, Origin>> tombstones = tombstones(origins, resources, kind);
    if (tombstones.size() > PolicyLimits.MAX_TOMBSTONES) {
      origins.remove(
          Collections.min(
                  tombstones, Comparator.comparingLong(each -> each.getValue().proposal().basis()))
              .getKey());
    }
  }

  /** Returns the tombstones of a kind. */
  public static List<Map.Entry<ResourceKey, Origin>> tombstones(PolicyImage image, String kind) {
    return tombstones(image.origins(), image.snapshot().resources(), kind);
  }

  private static List<Map.Entry<ResourceKey, Origin>> tombstones(
      SortedMap<ResourceKey, Origin> origins, Map<ResourceKey, Resource> resources, String kind) {
    // No name sorts before "0".
    return origins.tailMap(new ResourceKey(kind, "0")).entrySet().stream()
        .takeWhile(each -> each.getKey().kind().equals(kind))
        .filter(each -> !resources.containsKey(each.getKey()))
        .toList();
  }

  /** Estimates the size of all proposals that the origins keep. */
  public static long estimatedBytes(SortedMap<ResourceKey, Origin> origins) {
    Set<ProposalId> counted = new TreeSet<>();
    long bytes = 0;
    for (Origin origin : origins.values()) {
      for (Origin link = origin;
          link != null && counted.add(link.proposal().id());
          link = link.grant()) {
        bytes += link.estimatedBytes();
      }
    }
    return bytes;
  }
}
