// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.CertificateExpiry;
import io.rhizome.node.keys.HostCertificates;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.StatusResponse;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import javax.security.auth.x500.X500Principal;

/** Finds the nodes whose certificates from the mesh's CA need renewal. */
final class DueCertificates {
  private DueCertificates() {}

  /** Keeps a timer that still has an old key from moving the mesh back to that CA. */
  static void requirePresentAuthority(PolicySnapshot policy, MeshAuthority own) {
    if (NodeCertificate.authorityIn(policy).isEmpty()
        && !policy.list(NodeCertificate.KIND).isEmpty()) {
      throw new ConfigException(
          "the CA is being changed; run this where `rhizome mesh replace-ca` has made the directory ca-next. If that is lost, `rhizome node certify` returns all nodes to this CA");
    }
    X500Principal present = NodeCertificate.authorityIn(policy).orElse(own.name());
    if (!present.equals(own.name())) {
      throw new ConfigException(
          "ca.key belongs to '%s', but the mesh's CA is '%s'; copy that CA's ca.key and ca.pem here"
              .formatted(own.name(), present));
    }
  }

  /**
   * Returns whether a node is a pod that gets its certificate at each start. One from policy would
   * replace that for good, and lack the names of the Service.
   */
  static boolean isCertifiedAtStart(PolicySnapshot policy, StatusResponse status) {
    return !status.getAuthorityChain().isEmpty()
        && policy.get(NodeCertificate.KIND, status.getNodeId()).isEmpty();
  }

  /**
   * Returns whether policy has no certificate of a node, or one that lacks renewers or this name of
   * its site.
   */
  static boolean isLacking(PolicySnapshot policy, Renewers renewers, NodeId node, String siteName) {
    Resource issued = policy.get(NodeCertificate.KIND, node.toString()).orElse(null);
    if (issued == null) {
      return true;
    }
    X509Certificate certificate = NodeCertificate.parse(node, issued.body()).decode();
    Optional<HostCertificates> hostCertificates = HostCertificates.of(certificate);
    return renewers.areLacking(
            node, hostCertificates.map(HostCertificates::renewers).orElse(List.of()))
        || !HostNames.includes(
            hostCertificates.map(series -> series.first().get(0)).orElse(certificate), siteName);
  }

  /**
   * Returns the due nodes.
   *
   * @param statuses those of the nodes that are up. The certificates that {@code init} wrote are
   *     not in policy, and only a node knows whether its address has changed
   */
  static SortedSet<NodeId> find(
      PolicySnapshot policy, List<StatusResponse> statuses, Renewers renewers, Instant now) {
    SortedSet<NodeId> due = new TreeSet<>();
    for (StatusResponse status : statuses) {
      NodeId id = NodeId.parse(status.getNodeId());
      if (status.getCertificateDue()
          || renewers.areLacking(
              id, status.getCertificateRenewersList().stream().map(NodeId::parse).toList())) {
        due.add(id);
      }
    }
    Optional<X500Principal> authority = NodeCertificate.authorityIn(policy);
    Set<String> up = statuses.stream().map(StatusResponse::getNodeId).collect(Collectors.toSet());
    for (Resource issued : policy.list(NodeCertificate.KIND).values()) {
      NodeId id = NodeId.parse(issued.key().name());
      X509Certificate certificate = NodeCertificate.parse(id, issued.body()).decode();
      // A CA is replaced after a theft, and an absent node may be the stolen one.
      boolean ofOldAuthority =
          authority
              .filter(present -> !present.equals(certificate.getIssuerX500Principal()))
              .isPresent();
      if (ofOldAuthority ? up.contains(id.toString()) : CertificateExpiry.isDue(certificate, now)) {
        due.add(id);
      }
    }
    due.removeIf(id -> !policy.resources().containsKey(EnrollmentKind.NODE.key(id)));
    return due;
  }
}
