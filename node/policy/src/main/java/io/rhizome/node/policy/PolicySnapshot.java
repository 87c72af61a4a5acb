// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.Bytes;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The resources at one policy version. Immutable.
 *
 * @param version 0 before the first write
 */
public record PolicySnapshot(long version, SortedMap<ResourceKey, Resource> resources) {
  /** No policy at all. */
  public static final PolicySnapshot EMPTY = new PolicySnapshot(0, Collections.emptySortedMap());

  /** The resource that marks an excerpt. No proposal can write it, and no voter has it. */
  public static final ResourceKey EXCERPT = new ResourceKey("Excerpt", "mesh");

  /** The resource that makes nodes verify policy. See {@link PolicyVerifier}. */
  public static final ResourceKey PROTECTION = new ResourceKey("Protection", "mesh");

  public PolicySnapshot {
    resources = Collections.unmodifiableSortedMap(new TreeMap<>(resources));
  }

  /** A resource, if it exists. */
  public Optional<Resource> get(String kind, String name) {
    return Optional.ofNullable(resources.get(new ResourceKey(kind, name)));
  }

  /** The resources of a kind, by name. */
  public SortedMap<ResourceKey, Resource> list(String kind) {
    SortedMap<ResourceKey, Resource> all = new TreeMap<>(resources);
    all.keySet().removeIf(key -> !key.kind().equals(kind));
    return all;
  }

  /** Returns whether the voters have left out resources that this node does not enforce. */
  public boolean isExcerpt() {
    return resources.containsKey(EXCERPT);
  }

  /** Returns whether every resource has an {@link Origin}, which every node verifies. */
  public boolean isProtected() {
    return resources.containsKey(PROTECTION);
  }

  /** Returns a copy in which a key has this resource, or none. */
  public PolicySnapshot with(ResourceKey key, @Nullable Resource resource) {
    SortedMap<ResourceKey, Resource> changed = new TreeMap<>(resources);
    changed.compute(key, (same, old) -> resource);
    return new PolicySnapshot(version, changed);
  }

  /** Returns the SHA-256 of all keys and bodies, without the mark of an excerpt. */
  public Bytes digest() {
    return PolicyCodec.digest(this);
  }

  /** Returns whether this is a later version, or the other form of the same version. */
  boolean replaces(PolicySnapshot other) {
    return version > other.version
        || (version == other.version && isExcerpt() != other.isExcerpt());
  }
}
