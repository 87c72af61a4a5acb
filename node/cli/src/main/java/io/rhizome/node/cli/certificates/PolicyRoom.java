// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Counts the bytes of policy that certificates may still take. Not thread-safe. */
final class PolicyRoom {
  /** Stays free, so that nodes can join and operators can change documents. */
  static final int RESERVED_BYTES = PolicyLimits.MAX_STATE_BYTES / 16;

  private final PolicySnapshot policy;
  private long freeBytes;

  PolicyRoom(PolicySnapshot policy) {
    this.policy = policy;
    freeBytes =
        PolicyLimits.MAX_STATE_BYTES
            - RESERVED_BYTES
            - policy.resources().values().stream().mapToLong(each -> bytes(each.body())).sum();
  }

  /** Counts a change, unless it needs more bytes than are free. Returns whether it did. */
  boolean take(Change change) {
    Resource old = policy.resources().get(change.key());
    long growth = bytes(change.body()) - (old == null ? 0 : bytes(old.body()));
    if (growth > Math.max(0, freeBytes)) {
      return false;
    }
    freeBytes -= growth;
    return true;
  }

  private static long bytes(@Nullable String body) {
    return body == null ? 0 : body.getBytes(StandardCharsets.UTF_8).length;
  }
}
