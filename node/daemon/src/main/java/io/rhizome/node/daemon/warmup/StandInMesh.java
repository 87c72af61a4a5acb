// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import java.security.PublicKey;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** The members of the warm-up's mesh, in place of gossip and policy. Thread-safe. */
public final class StandInMesh implements EnrolledMembers {
  private static final long RTT_NANOS = 100_000;

  private final Map<NodeId, PublicKey> keys = new ConcurrentHashMap<>();
  private final Map<NodeId, MembershipView> views = new ConcurrentHashMap<>();
  private final SortedMap<NodeId, Member> members = new TreeMap<>();
  private long version;

  /** Admits a node with a new key, which exists only in memory. */
  public Identity admit() {
    Identity node = Identity.generate();
    keys.put(node.nodeId(), node.publicKey());
    advertise(node.nodeId(), new Endpoint("127.0.0.1", 1), List.of());
    return node;
  }

  /** Tells all members where a node is and what it serves. */
  public synchronized void advertise(NodeId node, Endpoint mesh, List<Residency> models) {
    NodeState state = new NodeState(mesh, mesh, new TreeMap<>(), models);
    members.put(node, new Member(node, Member.Status.ALIVE, 1, state, RTT_NANOS));
    version++;
    members.keySet().forEach(self -> views.put(self, new MembershipView(self, version, members)));
  }

  /** Returns the membership as an admitted node sees it. */
  public MembershipView viewOf(NodeId self) {
    return Optional.ofNullable(views.get(self)).orElseThrow();
  }

  @Override
  public boolean isNode(NodeId id) {
    return keys.containsKey(id);
  }

  @Override
  public boolean isOperator(NodeId id) {
    return false;
  }

  @Override
  public Optional<String> name(NodeId node) {
    return publicKey(node).map(key -> node.shortName());
  }

  @Override
  public Optional<PublicKey> publicKey(NodeId node) {
    return Optional.ofNullable(keys.get(node));
  }

  @Override
  public SortedMap<String, String> labels(NodeId node) {
    return Collections.emptySortedMap();
  }

  @Override
  public boolean verify(NodeId signer, byte[] message, byte[] signature) {
    return false;
  }
}
