// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.netty.util.NetUtil;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CertificatePeerServiceGrpc;
import io.rhizome.mesh.v1.CertifyRequest;
import io.rhizome.mesh.v1.CertifyResponse;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Certifies this node and its peers, if this machine has the key of the mesh's CA. Blocks. */
final class CertificateIssuer extends CertificatePeerServiceGrpc.CertificatePeerServiceImplBase {
  private static final Logger log = LoggerFactory.getLogger(CertificateIssuer.class);

  /** Seven: a node advertises one address for peers, one for clients, and further ones. */
  private static final int MAX_HOSTS = 2 + MemberAddresses.MAX_OTHERS;

  private final Path key;
  private final Supplier<Collection<Roster.Entry>> enrolled;
  private final Supplier<MembershipView> membership;
  private final InstantSource wall;

  CertificateIssuer(
      Path key,
      Supplier<Collection<Roster.Entry>> enrolled,
      Supplier<MembershipView> membership,
      InstantSource wall) {
    this.key = key;
    this.enrolled = enrolled;
    this.membership = membership;
    this.wall = wall;
  }

  @Override
  public void certify(CertifyRequest request, StreamObserver<CertifyResponse> observer) {
    NodeId caller = CallingPeer.KEY.get();
    Optional<String> pem = issue(caller, claimable(caller, request.getHostsList()));
    if (pem.isEmpty()) {
      observer.onError(
          Status.UNIMPLEMENTED.withDescription("this node has no CA key").asException());
      return;
    }
    observer.onNext(CertifyResponse.newBuilder().setPem(pem.get()).build());
    observer.onCompleted();
  }

  /**
   * Returns the hosts that a peer gets on its own word. A name or a public address would let it
   * pose as any server to a client that trusts the CA, and a member's address as that member.
   */
  List<String> claimable(NodeId peer, List<String> hosts) {
    List<byte[]> ofOthers =
        membership.get().members().values().stream()
            .filter(member -> member.status().usable() && !member.id().equals(peer))
            .flatMap(member ->
                Stream.concat(
                    MemberAddresses.mesh(member.state()).stream(), Stream.of(member.state().api())))
            .map(address -> NetUtil.createByteArrayFromIpAddressString(address.host()))
            .toList();
    return hosts.stream()
        .limit(MAX_HOSTS)
        .filter(MemberAddresses::isPrivate)
        .filter(host ->
            ofOthers.stream()
                .noneMatch(other ->
                    Arrays.equals(other, NetUtil.createByteArrayFromIpAddressString(host))))
        .toList();
  }

  /** This machine renews its own host certificates, because it could sign them anyway. */
  private List<PublicKey> renewersOf(Roster.Entry node) {
    NodeId self = membership.get().self();
    return node.id().equals(self)
        ? List.of(node.key())
        : new Renewers(enrolled.get(), List.of(self)).of(node);
  }

  /** Returns the certificate of an enrolled node, as PEM; empty if the CA's key is not here. */
  Optional<String> issue(NodeId node, List<String> hosts) {
    if (!Files.exists(key)) {
      return Optional.empty();
    }
    try {
      MeshAuthority authority = MeshAuthority.load(key);
      List<String> permitted = hosts.stream().filter(authority::permits).toList();
      return enrolled.get().stream()
          .filter(entry -> entry.id().equals(node))
          .findFirst()
          .map(entry ->
              authority.certify(entry.key(), permitted, renewersOf(entry), wall.instant()));
    } catch (IOException | ConfigException e) {
      log.warn("cannot certify {} with {}: {}", node.shortName(), key, e.getMessage());
      return Optional.empty();
    }
  }
}
