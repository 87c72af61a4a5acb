// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.Bytes;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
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

  /** The second mark of an excerpt that lacks the enrollments of far leaves. */
  public static final ResourceKey FLEET = new ResourceKey("Excerpt", "fleet");

  /** The resource that makes nodes verify policy. See {@link PolicyVerifier}. */
  public static final ResourceKey PROTECTION = new ResourceKey("Protection", "mesh");

  /**
   * The mark of {@code rhizome upgrade finish}. It revokes an id that no key has, so that it
   * reaches every excerpt, cannot be deleted, and outlasts recoveries and restores.
   */
  public static final ResourceKey UPGRADE_FINISHED =
      new ResourceKey("Revoked", "release6" + "a".repeat(44));

  /** The field {@code release} in the founding of a mesh that has no upgrade to finish. */
  public static final String FOUNDING_RELEASE = "0.7";

  static final ResourceKey FOUNDING = new ResourceKey("Founding", "mesh");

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

  /** Returns whether this excerpt also leaves out the enrollments of the nodes at other leaves. */
  public boolean lacksFarNodes() {
    return resources.containsKey(FLEET);
  }

  /** Returns whether a key is one of the marks of an excerpt, which nobody signs. */
  public static boolean isMark(ResourceKey key) {
    return key.kind().equals(EXCERPT.kind());
  }

  /** Returns a hash of the marks' bodies, by which a voter sees whether a leaf has the newest. */
  public int hashMarks() {
    return Stream.of(EXCERPT, FLEET)
        .map(key -> resources.get(key))
        .map(mark -> mark == null ? "" : mark.body())
        .toList()
        .hashCode();
  }

  /** Returns whether every resource has an {@link Origin}, which every node verifies. */
  public boolean isProtected() {
    return resources.containsKey(PROTECTION);
  }

  /** Returns whether the mesh has given up release 0.6, or was founded without it. */
  public boolean isUpgradeFinished() {
    return isUpgradeFinished(resources);
  }

  static boolean isUpgradeFinished(Map<ResourceKey, Resource> resources) {
    Resource founding = resources.get(FOUNDING);
    return resources.containsKey(UPGRADE_FINISHED)
        || (founding != null
            && founding.body().contains("\"release\":\"" + FOUNDING_RELEASE + '"'));
  }

  /** Returns a copy in which a key has this resource, or none. */
  public PolicySnapshot with(ResourceKey key, @Nullable Resource resource) {
    SortedMap<ResourceKey, Resource> changed = new TreeMap<>(resources);
    changed.compute(key, (same, old) -> resource);
    return new PolicySnapshot(version, changed);
  }

  /** Returns the SHA-256 of all keys and bodies, without the marks of an excerpt. */
  public Bytes digest() {
    return PolicyCodec.digest(this);
  }

  /** Returns whether this is a later version, or the other form of the same version. */
  boolean replaces(PolicySnapshot other) {
    return version > other.version || (version == other.version && isOtherForm(other));
  }

  /** Returns whether the voters have left out other resources than in another snapshot. */
  public boolean isOtherForm(PolicySnapshot other) {
    return isExcerpt() != other.isExcerpt()
        || lacksFarNodes() != other.lacksFarNodes()
        || (lacksFarNodes() && digestsDiffer(other));
  }

  private boolean digestsDiffer(PolicySnapshot other) {
    return !resources.equals(other.resources) && !digest().equals(other.digest());
  }
}
