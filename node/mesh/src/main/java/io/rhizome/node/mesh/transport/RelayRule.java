// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.rhizome.gossip.Member;
import org.jspecify.annotations.Nullable;

/** Decides through which relays some data may pass. Thread-safe; does not block. */
@FunctionalInterface
public interface RelayRule {
  /** Allows every relay. */
  RelayRule ANY = relay -> null;

  /** Returns the rule of policy that forbids a relay, or null. */
  @Nullable String check(Member relay);
}
