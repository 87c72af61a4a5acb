// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Chooses the hosts of a node's certificate, and signs it with the mesh's CA. */
final class CertificateSigner {
  private final Function<Roster.Entry, MeshAuthority> authorityOf;
  private final Map<String, NodeInfo> up;
  private final AdvertisedHosts advertised;
  private final Options options;
  private final PrintWriter err;

  /**
   * The operator's choices.
   *
   * @param hosts the hosts of {@code --host}
   * @param renewed false if the certificates end after 825 days
   * @param needsHost true if a node that is away and has no known host is an error
   */
  record Options(List<String> hosts, boolean renewed, boolean needsHost) {}

  CertificateSigner(
      Function<Roster.Entry, MeshAuthority> authorityOf,
      List<NodeInfo> up,
      Options options,
      PrintWriter err) {
    this.authorityOf = authorityOf;
    this.up = up.stream().collect(Collectors.toMap(NodeInfo::getNodeId, node -> node));
    this.advertised = new AdvertisedHosts(up);
    this.options = options;
    this.err = err;
  }

  /**
   * Returns the hosts that a node advertises, that the operator names now, and that it keeps.
   *
   * @param reserved see {@link AdvertisedHosts#reservedFor}
   */
  Set<String> chooseHosts(Roster.Entry node, Set<String> kept, Set<String> reserved) {
    NodeInfo info = up.get(node.id().toString());
    Set<String> hosts = new LinkedHashSet<>(info == null ? Set.of() : advertised.of(info));
    hosts.addAll(options.hosts());
    hosts.addAll(kept);
    if (hosts.isEmpty() && info == null && options.needsHost()) {
      throw new ConfigException(
          "node '%s' is not up, so its address is not known: name it with --host"
              .formatted(node.name()));
    }
    // A node can advertise any host, and must not get another node's stable name that way.
    hosts.removeIf(host -> AdvertisedHosts.isReserved(host, reserved));
    removeForbidden(node, hosts);
    return hosts;
  }

  /** Leaves out the hosts that the CA cannot sign for. One that the operator named is an error. */
  private void removeForbidden(Roster.Entry node, Set<String> hosts) {
    MeshAuthority authority = authorityOf.apply(node);
    for (String host : List.copyOf(hosts)) {
      if (!authority.permits(host)) {
        String refusal = authority.refusal(node.id(), host);
        if (options.hosts().contains(host)) {
          throw new ConfigException(
              "--host: %s. To use '%s' itself, change the CA: `rhizome mesh replace-ca --names %<s`"
                  .formatted(refusal, host));
        }
        err.println("warning: " + node.name() + ": " + refusal);
        hosts.remove(host);
      }
    }
  }

  NodeCertificate sign(Roster.Entry node, Set<String> hosts, Renewers renewers) {
    return new NodeCertificate(
        node.id(),
        NodeCertificate.requireFitting(
            issue(node, HostNames.withSiteName(hosts, node.labels()), renewers)));
  }

  private String issue(Roster.Entry node, List<String> hosts, Renewers renewers) {
    MeshAuthority authority = authorityOf.apply(node);
    if (options.renewed()) {
      String pem = authority.certify(node.key(), hosts, renewers.of(node), Instant.now());
      if (authority.scope().isPresent() || pem.length() <= NodeCertificate.MAX_CHARACTERS) {
        return pem;
      }
      err.println(
          "warning: %s has too many hosts for renewals, so its certificate ends after 825 days"
              .formatted(node.name()));
    }
    return authority.certify(node.key(), hosts, Instant.now());
  }
}
