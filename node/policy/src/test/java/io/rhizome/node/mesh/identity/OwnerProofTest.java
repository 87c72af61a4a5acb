// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.ProofFormat;
import io.rhizome.node.keys.Roster;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.PlacementServiceGrpc;
import io.rhizome.v1.PolicyServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a node's own key may ask of that node. */
final class OwnerProofTest {
  @TempDir Path dir;
  private Identity own;
  private Identity peer;
  private OperatorProofs proofs;

  @BeforeEach
  void twoNodes() throws IOException {
    own = Identity.loadOrCreate(dir.resolve("own.key"));
    peer = Identity.loadOrCreate(dir.resolve("peer.key"));
    Roster roster =
        new Roster(
            List.of(
                Roster.Entry.of("own", own, new TreeMap<>()),
                Roster.Entry.of("peer", peer, new TreeMap<>())),
            List.of());
    proofs = new OperatorProofs(own.nodeId(), EnrollmentFixtures.of(roster), () -> 0);
  }

  @Test
  void itDrainsAndPausesItsOwnNodeOnly() {
    for (MethodDescriptor<?, ?> method :
        List.of(PlacementServiceGrpc.getDrainNodeMethod(), AdminServiceGrpc.getPauseNodeMethod())) {
      assertThat(call(method, own, own)).isEqualTo(Status.Code.OK);
      assertThat(call(method, peer, peer)).isEqualTo(Status.Code.PERMISSION_DENIED);
      assertThat(call(method, own, peer)).isEqualTo(Status.Code.UNAUTHENTICATED);
    }
  }

  @Test
  void itIsNoOperatorOtherwise() {
    assertThat(call(AdminServiceGrpc.getLoadModelMethod(), own, own))
        .isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(call(PolicyServiceGrpc.getRecoverMethod(), own, own))
        .isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(proofs.isOperator(own.nodeId().bytes())).isFalse();
  }

  private Status.Code call(MethodDescriptor<?, ?> method, Identity named, Identity signer) {
    String name = method.getFullMethodName();
    byte[] nonce = proofs.issueNonce();
    byte[] signature = signer.sign(ProofFormat.message(name, own.nodeId(), nonce, new byte[0]));
    return proofs.verify(name, nonce, named.nodeId().bytes(), signature, new byte[0]).getCode();
  }
}
