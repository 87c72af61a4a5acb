// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import org.jspecify.annotations.Nullable;

/**
 * A compare-and-set put or delete of one resource. Immutable.
 *
 * @param body the new content as JSON; null to delete
 * @param expected the resource's expected version, {@link #ABSENT} or {@link #ANY}
 */
public record Change(ResourceKey key, @Nullable String body, long expected) {
  /** The resource must not exist yet. */
  public static final long ABSENT = 0;

  /** Matches any version. */
  public static final long ANY = -1;

  public Change {
    if (expected < ANY) {
      throw new IllegalArgumentException("expected version " + expected);
    }
  }

  /** Puts a resource. */
  public static Change put(ResourceKey key, String body, long expected) {
    return new Change(key, body, expected);
  }

  /** Deletes a resource. */
  public static Change delete(ResourceKey key, long expected) {
    return new Change(key, null, expected);
  }
}
