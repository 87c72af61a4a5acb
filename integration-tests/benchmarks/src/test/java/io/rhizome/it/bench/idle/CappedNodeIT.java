// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.SteadyLoad;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.resources.ControlGroup;
import io.rhizome.it.bench.stream.ChatLoads;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Runs a node in a control group. The engine, the clients and the commands are outside it. */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly promises")
final class CappedNodeIT {
  private static final Duration LENGTH = Duration.ofMinutes(10);
  private static final long LIMIT_MIB = 192;
  private static final int MODEL_CLIENTS = 4;
  private static final int CHAT_CLIENTS = 16;

  @Test
  void servesAModelAndAnEngineInLittleMemoryWithoutAFailure() throws Exception {
    ControlGroup.missing().ifPresent(Assumptions::abort);
    try (IdleMeshes meshes = new IdleMeshes(Checkout.find())) {
      setUp(meshes);
      assertNoFailure(meshes);
    }
  }

  private static void setUp(IdleMeshes meshes) throws IOException, InterruptedException {
    ControlGroup limit = ControlGroup.ofMemory(LIMIT_MIB << 20);
    meshes.onClose(limit::close);
    LocalMesh mesh = meshes.install(Version.BUILD, 1);
    meshes.installation(Version.BUILD).evictClassArchive();
    mesh.node(1).runWithin(limit.command());
    mesh.node(1).useWarmUp();
    meshes.serveDigits(mesh);
    meshes.attachEngine(1);
    meshes.chats().awaitAnswer(mesh.node(1).httpPort());
  }

  private static void assertNoFailure(IdleMeshes meshes) throws IOException, InterruptedException {
    LocalMesh mesh = meshes.of(Version.BUILD);
    SteadyLoad.Entry digits;
    ChatLoads.Outcome chats;
    try (SteadyLoad load = new SteadyLoad(Digits.read(meshes.checkout().digitsTest()))) {
      digits = load.enter(mesh.client(1), MODEL_CLIENTS, false);
      chats = meshes.chats().loop(mesh.node(1).httpPort(), CHAT_CLIENTS, ChatLoads.TOKENS, LENGTH);
    }

    assertThat(mesh.node(1).isAlive()).as("the node lives%n%s", mesh.logTails()).isTrue();
    assertThat(digits.failures()).isEmpty();
    assertThat(digits.failed() + chats.failed()).isZero();
    assertThat(digits.answered()).isPositive();
    assertThat(chats.answered()).isPositive();
  }
}
