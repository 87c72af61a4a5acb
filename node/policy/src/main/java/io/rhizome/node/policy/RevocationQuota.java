// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The quota of revoked keys, which adds to the {@link PolicyLimits}. No revocation is ever dropped,
 * so without it a fleet that replaces its machines would fill policy.
 *
 * <p>Stored logs must be decided as before, and alike by voters of release 0.6. The room therefore
 * exists only once the upgrade {@linkplain PolicySnapshot#isUpgradeFinished is finished}, or
 * release 0.6 has written {@link #MARK}.
 *
 * @param resources the number of revoked keys that count against no limit
 */
public record RevocationQuota(int resources) {
  /** The revocation of the id zero, with which release 0.6 opened the room. */
  public static final ResourceKey MARK = new ResourceKey("Revoked", "a".repeat(52));

  /** So many keep a full image within {@link PolicyLimits#MAX_IMAGE_BYTES}. */
  public static final int MAX_RESOURCES = 30_000;

  private static final int BODY_BYTES = 64;
  private static final int ORIGIN_BYTES = 900;

  /** Returns the room that is in use in a policy, after some changes. */
  public static RevocationQuota in(Map<ResourceKey, Resource> policy, List<Change> changes) {
    List<ResourceKey> added =
        changes.stream()
            .filter(change -> change.body() != null)
            .map(Change::key)
            .filter(key -> !policy.containsKey(key))
            .toList();
    if (!PolicySnapshot.isUpgradeFinished(policy)
        && !added.contains(PolicySnapshot.UPGRADE_FINISHED)
        && !policy.containsKey(MARK)
        && !added.contains(MARK)) {
      return new RevocationQuota(0);
    }
    return new RevocationQuota(
        (int)
            Stream.concat(policy.keySet().stream(), added.stream())
                .filter(key -> key.kind().equals(MARK.kind()))
                .limit(MAX_RESOURCES)
                .count());
  }

  /** The allowance for their bodies. */
  public long stateBytes() {
    return (long) resources * BODY_BYTES;
  }

  /** The allowance for their signed proposals. */
  public long originsBytes() {
    return (long) resources * ORIGIN_BYTES;
  }
}
