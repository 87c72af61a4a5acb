// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import com.google.common.net.InternetDomainName;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.HostCertificates;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Makes the CA of {@code node certify --new-authority} or {@code mesh replace-ca}.
 *
 * @param directory the place of its files, where the former CA's certificate may still lie
 * @param named the hosts, domains and ranges that the operator names now
 */
record NewAuthority(Path directory, List<String> named, PrintWriter err) {
  /** Makes the CA, which signs only for the names of the mesh. */
  MeshAuthority create(PolicySnapshot policy, List<NodeInfo> up) throws IOException {
    return createIn(directory, policy, up);
  }

  /** Like {@link #create}, but leaves the former CA's files as they are. */
  MeshAuthority createIn(Path target, PolicySnapshot policy, List<NodeInfo> up) throws IOException {
    Optional<NameScope> former =
        MeshAuthority.certificateIn(directory).flatMap(NameScope::in).or(() -> scopeIn(policy));
    NameScope scope = scope(former, policy, up);
    err.println("the new CA signs only for " + scope);
    err.flush();
    return MeshAuthority.create(target, scope);
  }

  /**
   * Keeps the former CA's scope. If that had none or is lost, the hosts that are in use take its
   * place, so that their clients keep working.
   */
  private NameScope scope(Optional<NameScope> former, PolicySnapshot policy, List<NodeInfo> up) {
    List<String> all = new ArrayList<>(named);
    former.ifPresent(scope -> all.addAll(scope.named()));
    NameScope scope = NameScope.of(all);
    if (former.isEmpty()) {
      for (String host : hostsInUse(policy, up)) {
        if (!isSuffix(host)) {
          scope = scope.withIfPossible(host);
        } else if (!scope.permits(host)) {
          err.println(
              "warning: the new CA leaves out '%s', which would include every name below it; only --names adds such a name"
                  .formatted(host));
        }
      }
    }
    return scope;
  }

  /** Returns whether a host is a name without a dot, or a registry's such as {@code co.uk}. */
  private static boolean isSuffix(String host) {
    return !HostNames.isAddress(host)
        && HostNames.comparable(host)
            .filter(name ->
                !name.contains(".")
                    || (InternetDomainName.isValid(name)
                        && InternetDomainName.from(name).isRegistrySuffix()))
            .isPresent();
  }

  /** Returns the scope of the CA that signed the newest certificate in policy. */
  private static Optional<NameScope> scopeIn(PolicySnapshot policy) {
    return policy.list(NodeCertificate.KIND).values().stream()
        .max(Comparator.comparingLong(Resource::version))
        .map(issued -> NodeCertificate.parse(NodeId.parse(issued.key().name()), issued.body()))
        .flatMap(issued -> HostCertificates.of(issued.decode()))
        .flatMap(hostCertificates -> NameScope.in(hostCertificates.authority()));
  }

  private static List<String> hostsInUse(PolicySnapshot policy, List<NodeInfo> up) {
    AdvertisedHosts advertised = new AdvertisedHosts(up);
    List<String> hosts = new ArrayList<>();
    up.forEach(node -> hosts.addAll(advertised.of(node)));
    for (Resource issued : policy.list(NodeCertificate.KIND).values()) {
      NodeId id = NodeId.parse(issued.key().name());
      hosts.addAll(HostNames.hostsIn(NodeCertificate.parse(id, issued.body()).decode(), id));
    }
    for (Resource record : policy.list(CertifiedHosts.KIND).values()) {
      CertifiedHosts.parse(record.body()).nodes().values().forEach(hosts::addAll);
    }
    return hosts;
  }
}
