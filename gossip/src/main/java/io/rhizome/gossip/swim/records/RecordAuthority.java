// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.NodeId;

/**
 * Checks admission, signs local records and verifies remote ones. Must not block, do IO or read a
 * clock. Called only on the gossip thread; {@link #verify} is called only for new records.
 */
public interface RecordAuthority {
  /** True if packets from the node are accepted. */
  boolean admits(NodeId sender);

  /** Signs the bytes with this node's key. The signature has at most 80 bytes. */
  byte[] sign(byte[] record);

  /** True if {@code owner} is admitted to the mesh and signed these bytes. */
  boolean verify(NodeId owner, byte[] record, byte[] signature);
}
