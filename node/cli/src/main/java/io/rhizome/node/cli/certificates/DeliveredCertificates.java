// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Deletes from policy the certificates that their nodes have installed. Policy only carries them
 * there, and 800 would fill it. A mesh keeps as many as fit into a sixth of policy's bytes.
 */
final class DeliveredCertificates {
  private static final int KEPT_BYTES = PolicyLimits.MAX_STATE_BYTES / 6;

  private DeliveredCertificates() {}

  /**
   * Asks the nodes of the oldest certificates above the limit, and deletes those that have arrived.
   * Their hosts are recorded first. Returns the deletions.
   */
  static List<Change> prune(
      PolicyView view, NodeOption entry, List<NodeInfo> up, HostRecords records) {
    Map<NodeInfo, Resource> surplus = surplus(view.snapshot(), up, kept(view.snapshot()));
    Map<NodeInfo, Resource> installed = new LinkedHashMap<>();
    for (NodeAnswer<StatusResponse> answer :
        NodeAnswer.askEach(
            entry,
            List.copyOf(surplus.keySet()),
            (client, node) -> client.admin().status(StatusRequest.getDefaultInstance()))) {
      Resource issued = Objects.requireNonNull(surplus.get(answer.node()));
      StatusResponse status = answer.value();
      // A pod that is certified at each start needs its certificate from policy again then.
      if (status != null && status.getAuthorityChain().isEmpty() && isInstalled(issued, status)) {
        installed.put(answer.node(), issued);
      }
    }
    List<Change> deletions = release(installed, new AdvertisedHosts(up), records);
    for (int i = 0; i < deletions.size(); i += PolicyLimits.MAX_CHANGES) {
      view.propose(deletions.subList(i, Math.min(deletions.size(), i + PolicyLimits.MAX_CHANGES)));
    }
    return deletions;
  }

  /**
   * Records the hosts that the nodes of certificates do not advertise. Returns the deletions of the
   * certificates that {@code --due} can now issue again as they are.
   */
  static List<Change> release(
      Map<NodeInfo, Resource> installed, AdvertisedHosts advertised, HostRecords records) {
    Map<NodeId, Set<String>> further = new TreeMap<>();
    installed.forEach((node, issued) -> {
      NodeId id = NodeId.parse(node.getNodeId());
      Set<String> hosts = HostNames.hostsIn(decode(issued), id);
      hosts.removeAll(advertised.of(node));
      further.put(id, hosts);
    });
    Set<NodeId> recorded = records.write(further);
    return installed.values().stream()
        .filter(issued -> recorded.contains(NodeId.parse(issued.key().name())))
        .map(issued -> Change.delete(issued.key(), issued.version()))
        .toList();
  }

  private static int kept(PolicySnapshot policy) {
    return (int)
        (KEPT_BYTES
            / policy.list(NodeCertificate.KIND).values().stream()
                .mapToInt(issued -> issued.body().length())
                .average()
                .orElse(1));
  }

  /**
   * Returns the oldest certificates above a limit, among those of nodes that are up. The newest is
   * among those kept, because it names the mesh's present CA.
   */
  static Map<NodeInfo, Resource> surplus(PolicySnapshot policy, List<NodeInfo> up, int kept) {
    Collection<Resource> all = policy.list(NodeCertificate.KIND).values();
    Map<String, NodeInfo> nodes =
        up.stream().collect(Collectors.toMap(NodeInfo::getNodeId, node -> node));
    Map<NodeInfo, Resource> surplus = new LinkedHashMap<>();
    for (Resource issued :
        all.stream()
            .sorted(Comparator.comparingLong(Resource::version))
            .limit(Math.max(0, all.size() - Math.min(kept, 1)))
            .toList()) {
      NodeInfo node = nodes.get(issued.key().name());
      if (surplus.size() < all.size() - kept && node != null) {
        surplus.put(node, issued);
      }
    }
    return surplus;
  }

  /** A node with a full disk has its certificate only in memory. */
  static boolean isInstalled(Resource issued, StatusResponse status) {
    return status.getCertificateSerial().equals(decode(issued).getSerialNumber().toString(16))
        && status.getProblemsList().stream()
            .noneMatch(problem -> problem.getKind().equals(ProblemKind.DISK_FULL.label()));
  }

  private static X509Certificate decode(Resource issued) {
    return NodeCertificate.parse(NodeId.parse(issued.key().name()), issued.body()).decode();
  }
}
