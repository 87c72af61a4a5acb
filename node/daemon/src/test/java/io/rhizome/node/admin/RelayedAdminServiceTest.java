// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.identity.OperatorProofs;
import io.rhizome.node.identity.enrollment.Enrollments;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.UnloadModelRequest;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class RelayedAdminServiceTest {
  @Test
  void aPeerNeedsAProofAndReachesNoOtherAdminCall() throws IOException {
    OperatorProofs proofs =
        new OperatorProofs(NodeId.ofPublicKey(new byte[1]), Enrollments.NONE, () -> 0);
    var relayed = new RelayedAdminService(new AdminServiceGrpc.AdminServiceImplBase() {}, proofs);
    String name = InProcessServerBuilder.generateName();
    Server server = InProcessServerBuilder.forName(name).addService(relayed).build().start();
    ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
    try {
      var peer = AdminServiceGrpc.newBlockingStub(channel);
      assertThatThrownBy(() -> peer.unloadModel(UnloadModelRequest.getDefaultInstance()))
          .hasMessageContaining("needs an operator's proof");
      assertThatThrownBy(() -> peer.loadModel(LoadModelRequest.getDefaultInstance()).next())
          .hasMessageContaining("needs an operator's proof");
      assertThat(relayed.bindService().getMethods())
          .extracting(method -> method.getMethodDescriptor().getBareMethodName())
          .containsExactlyInAnyOrder("Challenge", "LoadModel", "UnloadModel");
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }
}
