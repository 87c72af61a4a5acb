// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.SteadyLoad;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.idle.LargestRequests.Kind;
import io.rhizome.it.bench.idle.LargestRequests.Outcome;
import io.rhizome.it.bench.resources.ControlGroup;
import io.rhizome.it.bench.stream.ChatLoads;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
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
  private static final int BURSTS = 10;
  private static final String MINILM = "hf://Xenova/all-MiniLM-L6-v2";
  private static final String RESNET = "hf://timm/resnet18.a1_in1k";

  /** The first pull of ResNet-18 installs PyTorch for its conversion. */
  private static final Duration PULL_LIMIT = Duration.ofMinutes(20);

  @Test
  void servesAModelAndAnEngineInLittleMemoryWithoutAFailure() throws Exception {
    ControlGroup.missing().ifPresent(Assumptions::abort);
    try (IdleMeshes meshes = new IdleMeshes(Checkout.find())) {
      setUp(meshes);
      assertNoFailure(meshes);
    }
  }

  @Test
  void survivesBurstsOfTheLargestRequestsIn512Mib() throws Exception {
    assertSurvivesBursts(512, 0);
  }

  /** Further copies of MiniLM fill the memory, until the node evicts some. */
  @Test
  void survivesBurstsOfTheLargestRequestsInAGibFullOfModels() throws Exception {
    assertSurvivesBursts(1_024, 4);
  }

  private static void assertSurvivesBursts(long mib, int copies) throws Exception {
    ControlGroup.missing().ifPresent(Assumptions::abort);
    try (LocalMesh mesh = LocalMesh.create(Checkout.find(), 1)) {
      NodeProcess node = mesh.node(1);
      node.runWithin(mesh.own(ControlGroup.ofMemory(mib << 20)).command());
      node.useShippedJit();
      node.useWarmUp();
      mesh.startAll("--set", "request.defaultTimeout=" + LargestRequests.LIMIT.toSeconds() + "s");
      for (int i = 0; i < copies; i++) {
        pull(mesh, MINILM, "copy-" + i);
      }
      pull(mesh, MINILM, LargestRequests.TEXT_MODEL);
      pull(mesh, RESNET, LargestRequests.IMAGE_MODEL);
      String digits = mesh.checkout().digitsModel().resolveSibling("digits.onnx").toString();
      String name = "--name=" + LargestRequests.UNSPLIT_MODEL;
      mesh.operate(1, "model", "push", digits, name, "--param=max_batch_size=0");

      sendBurstsThenEachAlone(node, mib);
      assertThat(node.isAlive()).as(node.logTail()).isTrue();
    }
  }

  private static void sendBurstsThenEachAlone(NodeProcess node, long mib) throws IOException {
    LargestRequests requests = new LargestRequests(node.httpPort());
    List<Kind> slow = List.of(requests.mostTexts(), requests.mostImages(), requests.largestImage());
    List<Kind> quick = List.of(requests.longTexts(), requests.phonePhotos(), requests.tensors());
    for (int i = 0; i < BURSTS; i++) {
      List<Kind> burst = new ArrayList<>(List.of(slow.get(i % slow.size())));
      Collections.nCopies(4, quick).forEach(burst::addAll);
      Collections.shuffle(burst, new Random(i));
      Map<String, Integer> ends = new TreeMap<>();
      for (var sent : burst.stream().map(requests::send).toList()) {
        Outcome outcome = sent.join();
        ends.merge(outcome.kind() + " " + outcome.status(), 1, Integer::sum);
        assertThat(outcome.status()).as("%s%n%s", outcome, node.logTail()).isIn(200, 429);
      }
      System.out.printf("burst %d in %d MiB: %s%n", i + 1, mib, ends);
    }
    for (Kind kind : Stream.concat(slow.stream(), quick.stream()).toList()) {
      Outcome alone = requests.send(kind).join();
      System.out.printf("alone in %d MiB: %s%n", mib, alone);
      assertThat(alone.status()).as("%s%n%s", alone, node.logTail()).isEqualTo(200);
    }
    Outcome never = requests.send(requests.unsplitTensors()).join();
    assertThat(never.status()).as("%s", never).isEqualTo(400);
    assertThat(never.error()).contains("cannot fit even alone");
  }

  private static void pull(LocalMesh mesh, String source, String name)
      throws IOException, InterruptedException {
    List<String> words =
        List.of(
            mesh.checkout().launcher().toString(),
            "model",
            "pull",
            source,
            "--name=" + name,
            "--node=" + mesh.node(1).address(),
            "--operator-key=" + mesh.operatorKey());
    Command.run(mesh.directory(), PULL_LIMIT, words).orThrow();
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
