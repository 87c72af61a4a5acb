// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * Checks enrollment, signs local records, verifies remote ones, and agrees on secrets. Must not
 * block, do IO or read a clock. Called only on the gossip thread; {@link #verify} is called only
 * for new records.
 */
public interface RecordAuthority {
  /** True if packets from the node are accepted. */
  boolean isEnrolled(NodeId sender);

  /**
   * Returns the secret that only this node and the other can compute, or null if the other is not
   * enrolled. It never changes, and takes about a millisecond, so callers keep it.
   */
  byte @Nullable [] sharedSecret(NodeId other);

  /** Signs the bytes with this node's key. The signature has at most 80 bytes. */
  byte[] sign(byte[] record);

  /** True if {@code owner} is enrolled to the mesh and signed these bytes. */
  boolean verify(NodeId owner, byte[] record, byte[] signature);
}
