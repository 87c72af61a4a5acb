// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.console;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.ClockReading;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.time.ExpiryClock;
import io.rhizome.v1.ConsoleServiceGrpc;
import io.rhizome.v1.OfferSignInRequest;
import io.rhizome.v1.OfferSignInResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * Lets a browser act for an operator. {@code rhizome console} makes a key, grants it the operator's
 * rights for some hours, and leaves both here, encrypted with the secret of a link. The browser
 * that opens the link fetches them.
 */
public final class ConsoleFeature extends ConsoleServiceGrpc.ConsoleServiceImplBase
    implements Feature {
  private static final int MAX_SEALED_BYTES = 2 << 10;

  private final NodeConfig config;
  private final NodeAdvertisement advertisement;
  private final Membership membership;
  private final PolicyEnrolledMembers enrolled;
  private final PolicyStore policy;
  private final NodeRuntime runtime;
  private final IntSupplier httpPort;
  private final WaitingSignIns signIns;

  /** Creates the feature. {@code httpPort} is read only once the node is ready. */
  public ConsoleFeature(
      NodeConfig config,
      NodeAdvertisement advertisement,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PolicyStore policy,
      OperatorProofs proofs,
      NodeRuntime runtime,
      IntSupplier httpPort) {
    this.config = config;
    this.advertisement = advertisement;
    this.membership = membership;
    this.enrolled = enrolled;
    this.policy = policy;
    this.runtime = runtime;
    this.httpPort = httpPort;
    signIns = new WaitingSignIns(() -> ClockReading.of(runtime));
    proofs.acceptDelegations(
        this::mesh, this::nowMillis, key -> enrolled.current().revoked(key).isPresent());
  }

  private String mesh() {
    return enrolled.current().mesh().orElse("");
  }

  private long nowMillis() {
    long wallMillis = runtime.wallMillis();
    return ExpiryClock.isSet(wallMillis)
        ? wallMillis
        : ExpiryClock.nowMillis(wallMillis, ExpiryClock.stampMillis(policy.snapshot()));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(this, MethodPermissions.forOperators()));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new ConsoleEndpoints(signIns, this::mesh, policy, membership, this::authority).addTo(routes);
  }

  /** Returns the certificate of the mesh's CA; empty unless this node has it. Blocks. */
  private String authority() {
    Path key = config.identity().authority();
    try {
      return key == null
          ? ""
          : Files.readString(key.resolveSibling(MeshAuthority.CERTIFICATE_FILE));
    } catch (IOException absent) {
      return "";
    }
  }

  @Override
  public void offerSignIn(OfferSignInRequest request, StreamObserver<OfferSignInResponse> out) {
    if (request.getId().size() != ConsoleEndpoints.ID_BYTES
        || request.getSealed().size() > MAX_SEALED_BYTES) {
      out.onError(
          Status.INVALID_ARGUMENT
              .withDescription(
                  "id must have %d bytes and sealed at most %d, not %d and %d"
                      .formatted(
                          ConsoleEndpoints.ID_BYTES,
                          MAX_SEALED_BYTES,
                          request.getId().size(),
                          request.getSealed().size()))
              .asException());
      return;
    }
    signIns.offer(request.getId(), request.getSealed());
    NodeConfig.Http http = config.http();
    String scheme = http.plaintext() ? "http" : "https";
    boolean everywhere = List.of("0.0.0.0", "::").contains(http.bind());
    String host = everywhere ? advertisement.api().host() : http.bind();
    out.onNext(
        OfferSignInResponse.newBuilder()
            .setLocalUrl(
                url(http.trustsLoopback() ? "http" : scheme, everywhere ? "127.0.0.1" : host))
            .setNetworkUrl(http.onLoopback() ? "" : url(scheme, host))
            .setKeptMillis(WaitingSignIns.KEPT.toMillis())
            .build());
    out.onCompleted();
  }

  private String url(String scheme, String host) {
    return "%s://%s/".formatted(scheme, new Endpoint(host, httpPort.getAsInt()));
  }
}
