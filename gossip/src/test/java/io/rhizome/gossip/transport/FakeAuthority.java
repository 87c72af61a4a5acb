// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.Fixtures;
import io.rhizome.gossip.swim.records.RecordAuthority;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The authority of one node, whose policy a test changes. */
final class FakeAuthority implements RecordAuthority {
  final Set<NodeId> revoked = ConcurrentHashMap.newKeySet();
  final AtomicInteger agreements = new AtomicInteger();
  private final RecordAuthority keys;

  FakeAuthority(int node) {
    keys = Fixtures.authority(node);
  }

  @Override
  public boolean isEnrolled(NodeId sender) {
    return !revoked.contains(sender);
  }

  @Override
  public byte @Nullable [] sharedSecret(NodeId other) {
    agreements.incrementAndGet();
    return isEnrolled(other) ? keys.sharedSecret(other) : null;
  }

  @Override
  public byte[] sign(byte[] record) {
    return keys.sign(record);
  }

  @Override
  public boolean verify(NodeId owner, byte[] record, byte[] signature) {
    return isEnrolled(owner) && keys.verify(owner, record, signature);
  }
}
