// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.core.identity.NodeCertificate;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Makes the CA of {@code node certify --new-authority}.
 *
 * @param directory the place of its files, where the former CA's certificate may still lie
 * @param named the hosts, domains and ranges that the operator names now
 */
record NewAuthority(Path directory, List<String> named, PrintWriter err) {
  /** Makes the CA, with constraints unless a node that is up could not show its certificates. */
  MeshAuthority create(PolicySnapshot policy, List<NodeAnswer<StatusResponse>> up)
      throws IOException {
    NameScope scope = scope(policy, up.stream().map(NodeAnswer::node).toList());
    for (NodeAnswer<StatusResponse> answer : up) {
      StatusResponse status = answer.value();
      if (status != null && !status.getTakesConstrainedAuthority()) {
        err.println(
            "warning: %s runs an earlier release, so the new CA may sign for any name; to limit it, upgrade all nodes and replace it again"
                .formatted(answer.name()));
        return MeshAuthority.loadOrCreate(directory);
      }
    }
    MeshAuthority authority = MeshAuthority.create(directory, scope);
    err.println("the new CA signs only for " + scope);
    return authority;
  }

  /**
   * Keeps the former CA's scope. If that had none or is lost, the hosts that are in use take its
   * place, so that their clients keep working.
   */
  NameScope scope(PolicySnapshot policy, List<NodeInfo> up) throws IOException {
    Optional<NameScope> former = formerScope();
    List<String> all = new ArrayList<>(named);
    former.ifPresent(scope -> all.addAll(scope.named()));
    NameScope scope = NameScope.of(all);
    if (former.isEmpty()) {
      for (String host : hostsInUse(policy, up)) {
        scope = scope.withIfPossible(host);
      }
    }
    return scope;
  }

  private Optional<NameScope> formerScope() throws IOException {
    Path file = directory.resolve(MeshAuthority.CERTIFICATE_FILE);
    try {
      return Files.exists(file)
          ? Pem.certificates(Files.readString(file)).stream().findFirst().flatMap(NameScope::in)
          : Optional.empty();
    } catch (CertificateException damaged) {
      return Optional.empty();
    }
  }

  private static List<String> hostsInUse(PolicySnapshot policy, List<NodeInfo> up) {
    AdvertisedHosts advertised = new AdvertisedHosts(up);
    List<String> hosts = new ArrayList<>();
    up.forEach(node -> hosts.addAll(advertised.of(node)));
    for (Resource issued : policy.list(NodeCertificate.KIND).values()) {
      NodeId id = NodeId.parse(issued.key().name());
      hosts.addAll(HostNames.hostsIn(NodeCertificate.parse(id, issued.body()).decode(), id));
    }
    return hosts;
  }
}
