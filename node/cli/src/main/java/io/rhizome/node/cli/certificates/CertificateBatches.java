// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Certifies nodes in batches that fit into policy. Nodes install their certificates meanwhile, so
 * each batch can prune those of the one before. Not thread-safe.
 */
final class CertificateBatches {
  /** The characters of certificates in one proposal. The rest is for their names and the proof. */
  private static final int MAX_CHARACTERS_AT_ONCE = PolicyLimits.MAX_PROPOSAL_BYTES * 3 / 4;

  private final PolicyOption policy;
  private final CertificateSigner signer;
  private final List<NodeInfo> up;
  private final Deque<Request> waiting;
  private final boolean mayUseReserve;
  private final SortedMap<String, Set<String>> certified = new TreeMap<>();

  /**
   * A node that needs a certificate.
   *
   * @param keptHosts the hosts of its earlier certificate that the new one names too
   */
  record Request(Roster.Entry node, Set<String> keptHosts) {}

  /**
   * Creates the batches.
   *
   * @param mayUseReserve true if the certificates may take {@link PolicyRoom#RESERVED_BYTES}
   */
  CertificateBatches(
      PolicyOption policy,
      CertificateSigner signer,
      List<NodeInfo> up,
      List<Request> requests,
      boolean mayUseReserve) {
    this.policy = policy;
    this.signer = signer;
    this.up = up;
    this.waiting = new ArrayDeque<>(requests);
    this.mayUseReserve = mayUseReserve;
  }

  /** Runs batches until no node waits, or one has certified none. */
  void run(PolicyView first) throws IOException {
    certifyWhatFits(first);
    for (int before = 0; !waiting.isEmpty() && certified.size() > before; ) {
      before = certified.size();
      try (PolicyView later = policy.open()) {
        certifyWhatFits(later);
      }
    }
  }

  /** The hosts of each new certificate, by the name of its node. */
  SortedMap<String, Set<String>> certified() {
    return certified;
  }

  int countWaiting() {
    return waiting.size();
  }

  /** Prunes delivered certificates, and certifies waiting nodes while policy has room. */
  private void certifyWhatFits(PolicyView view) {
    Set<String> ids =
        waiting.stream().map(request -> request.node().id().toString()).collect(Collectors.toSet());
    PolicyRoom room = new PolicyRoom(view.snapshot());
    HostRecords records = new HostRecords(view.snapshot(), view::propose);
    DeliveredCertificates.prune(
            view,
            policy.node,
            up.stream().filter(node -> !ids.contains(node.getNodeId())).toList(),
            records)
        .forEach(room::take);
    records.written().forEach(room::take);
    Renewers renewers = view.renewers();
    Set<String> reserved = AdvertisedHosts.reservedFor(renewers.enrolled());
    List<Change> changes = new ArrayList<>();
    Map<NodeId, Set<String>> issued = new TreeMap<>();
    while (!waiting.isEmpty()) {
      Roster.Entry node = waiting.getFirst().node();
      Set<String> hosts = signer.chooseHosts(node, waiting.getFirst().keptHosts(), reserved);
      ResourceKey key = NodeCertificate.key(node.id());
      Change change = Change.put(key, signer.sign(node, hosts, renewers).body(), view.version(key));
      if (!room.take(change) && !mayUseReserve) {
        break;
      }
      changes.add(change);
      issued.put(node.id(), hosts);
      certified.put(node.name(), hosts);
      waiting.removeFirst();
    }
    propose(view, changes);
    records.retain(issued);
  }

  private static void propose(PolicyView view, List<Change> changes) {
    List<Change> batch = new ArrayList<>();
    int characters = 0;
    for (Change change : changes) {
      int length = String.valueOf(change.body()).length();
      if (!batch.isEmpty() && characters + length > MAX_CHARACTERS_AT_ONCE) {
        view.propose(List.copyOf(batch));
        batch.clear();
        characters = 0;
      }
      batch.add(change);
      characters += length;
    }
    if (!batch.isEmpty()) {
      view.propose(batch);
    }
  }
}
