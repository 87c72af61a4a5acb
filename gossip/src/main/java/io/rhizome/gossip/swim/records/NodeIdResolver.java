// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.NodeId;
import org.jspecify.annotations.Nullable;

/** Resolves the eight-byte id prefixes that most messages carry. */
@FunctionalInterface
public interface NodeIdResolver {
  /** Returns the known id with this prefix, which may be the local id, or null. */
  @Nullable NodeId find(long prefix);
}
