// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LaterReleases;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.RealMesh;
import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.WebhookReceiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * A head office and a ship have the last release installed, with its loader, and get this build
 * through the mesh.
 */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly upgrades")
final class LastReleaseUpgradeIT {
  private static final int OFFICE = 1;
  private static final int SHIP = 2;
  private static final Duration LIMIT = Duration.ofMinutes(6);
  private static final String ITEM =
      """
      {"inputs": [{"name": "x", "datatype": "FP32", "shape": [1], "data": [4242]}]}
      """;

  @Test
  void upgradesUnderItsOwnLoaderAndGoesBack(@TempDir Path dir) throws Exception {
    Checkout checkout = Checkout.find();
    Path launcher = new ReleasedDistribution(checkout).unpackInto(dir.resolve("last"));
    try (LaterReleases releases = LaterReleases.install(checkout);
        LocalMesh mesh =
            LocalMesh.createWith(
                checkout, launcher, 1, PortPlan.free(2, new Random()), "--sites", "hq")) {

      try {
        mesh.useQuickJit();
        mesh.startAll();
        mesh.join(mesh.token(OFFICE, "--label", "site=ship", "--no-vote")).awaitReady(LIMIT);
        mesh.awaitMembers();
        mesh.pushBuiltIn(SHIP, "echo");
        Fleet fleet = new Fleet(mesh, LaterReleases.versionOf(mesh.node(OFFICE)));
        LaterReleases.Tree release = releases.next();
        fleet.upgrade(launcher, releases.pack(release, ".tar"), "--wave=ship", "--trial=1m");

        fleet.crashesTakeTheShipBackAndSpareTheOffice();
        fleet.aVoterOfTheLastReleaseTakesAnUndoForWhichAPausedNodeWaits();
        fleet.bothUpgrade(release.version());
        fleet.bothGoBackWithWhatTheNewReleaseWrote();
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  @Test
  void aStepBackLosesNoQueuedMessageAndNoJob(@TempDir Path dir) throws Exception {
    Checkout checkout = Checkout.find();
    Path launcher = new ReleasedDistribution(checkout).unpackInto(dir.resolve("last"));
    try (LaterReleases releases = LaterReleases.install(checkout);
        LocalMesh mesh =
            LocalMesh.createWith(
                checkout, launcher, 1, PortPlan.free(1, new Random()), "--sites", "hq");
        Mosquitto broker =
            Mosquitto.withDefaultQueue(
                ProgramHost.loopback(Files.createDirectory(dir.resolve("broker"))));
        WebhookReceiver hook = new WebhookReceiver()) {
      try {
        mesh.useQuickJit();
        mesh.setEnvironment("RHIZOME_SECRET_HOOK", WebhookReceiver.TOKEN);
        mesh.startAll();
        Fleet fleet = new Fleet(mesh, LaterReleases.versionOf(mesh.node(OFFICE)));
        Meters meters = new Meters(mesh, broker, hook);
        meters.apply("echo");
        fleet.upgrade(launcher, releases.pack(releases.next(), ".tar"), "--trial=1m");
        Fleet.await(() -> fleet.status().contains("completed"));

        meters.queue(0, 1_100);
        Path items = Files.writeString(dir.resolve("items.jsonl"), ITEM);
        mesh.operate(
            OFFICE, "job", "submit", "echo", items.toString(), "--id=short", "--expires=1h");
        mesh.operate(OFFICE, "upgrade", "undo", "--no-wait");
        Fleet.await(() -> fleet.status().contains("might delete a job"));
        mesh.operate(OFFICE, "job", "cancel", "short");
        mesh.operate(OFFICE, "job", "submit", "later", items.toString(), "--id=long");
        Fleet.await(() -> fleet.status().contains("does not run queued messages"));
        mesh.pushBuiltIn(OFFICE, "echo");
        Fleet.await(() -> fleet.status().contains("1 of 1 nodes are rid of it"));
        assertThat(fleet.versionOf(OFFICE)).isEqualTo(fleet.last());
        meters.awaitResults(1_100);

        // A release that crashes cannot wait. Its messages are kept until the next upgrade.
        meters.apply("later");
        mesh.operate(OFFICE, "upgrade", "resume");
        Fleet.await(() -> fleet.status().contains("completed"));
        meters.queue(1_100, 1_200);
        fleet.crashThrice(OFFICE, () -> {});
        Fleet.await(
            () -> mesh.tryToOperate(OFFICE, "status").out().contains("100 results are set aside"));
        mesh.pushBuiltInAs(OFFICE, "later", "echo");
        Fleet.await(
            () -> mesh.tryToOperate(OFFICE, "job", "results", "long").out().contains("4242"));
        mesh.operate(OFFICE, "upgrade", "resume");
        assertThat(meters.awaitResults(1_200))
            .allMatch(result -> result.has("late") == (Meters.readingOf(result) >= 1_100));
        Fleet.await(
            () -> mesh.tryToOperate(OFFICE, "job", "results", "long").out().contains("4242"));
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  /** A pipeline whose readings are consecutive numbers. */
  private record Meters(LocalMesh mesh, Mosquitto broker, WebhookReceiver hook) {
    private void apply(String model) throws Exception {
      String document =
          """
          kind: Pipeline
          name: meters
          spec:
            site: hq
            source: {mqtt: "%s", topic: meters, protocol: 3.1.1}
            steps: [{model: %s}]
            sinks: [{webhook: "%s", tokenSecret: hook}]
          """
              .formatted(broker.url(), model, hook.url());
      Path file = Files.writeString(mesh.directory().resolve("meters.yaml"), document);
      RealMesh.repeatUntilDone(() -> mesh.tryToOperate(OFFICE, "apply", "-f", file.toString()));
      broker.awaitSubscriber("meters");
    }

    /** Publishes readings in parts that fit into the broker's queue, until the node has all. */
    private void queue(int first, int end) throws Exception {
      for (int from = first; from < end; from += 550) {
        int to = Math.min(end, from + 550);
        broker.publish("meters", IntStream.range(from, to).mapToObj("[%d]"::formatted).toList());
        Fleet.await(() ->
            mesh.tryToOperate(OFFICE, "pipeline", "status", "meters")
                .out()
                .contains("queued: " + (to - first) + " "));
      }
    }

    private List<JsonNode> awaitResults(int count) {
      Fleet.await(() -> hook.results().stream().map(Meters::readingOf).distinct().count() >= count);
      assertThat(hook.results().stream().map(Meters::readingOf).distinct())
          .containsExactlyElementsOf(IntStream.range(0, count).boxed().toList());
      return hook.results();
    }

    private static int readingOf(JsonNode result) {
      return result.at("/outputs/y/0").asInt(-1);
    }
  }

  /** The steps of the test, in a mesh that has the release {@code last} installed. */
  private record Fleet(LocalMesh mesh, String last) {
    /** The command sends 150 MB, which may take longer than the mesh allows its commands. */
    private void upgrade(Path launcher, Path archive, String... options) throws Exception {
      Stream<String> words =
          Stream.of(
              launcher.toString(),
              "upgrade",
              archive.toString(),
              "--no-wait",
              "--node=" + mesh.node(OFFICE).address(),
              "--operator-key=" + mesh.operatorKey());
      Command.run(mesh.directory(), LIMIT, Stream.concat(words, Stream.of(options)).toList())
          .orThrow();
    }

    private void crashesTakeTheShipBackAndSpareTheOffice() throws Exception {
      crashThrice(SHIP, () -> awaitAtShip("proving"));
      assertThat(mesh.node(OFFICE).directory().resolve("releases")).doesNotExist();
    }

    private void crashThrice(int index, Runnable beforeEach) throws Exception {
      NodeProcess node = mesh.node(index);
      for (int crash = 0; crash < 3; crash++) {
        beforeEach.run();
        // A crash counts once the release has noted that it serves.
        String noted = "probation\\.\\w+\\.0\\.%d\\.(?!stopped).*".formatted(crash);
        await(() -> {
          try (Stream<Path> files = Files.list(node.directory().resolve("releases"))) {
            return files.anyMatch(file -> String.valueOf(file.getFileName()).matches(noted));
          }
        });
        ProcessHandle first = ProcessHandle.of(node.pid()).orElseThrow();
        Stream.concat(Stream.of(first), first.descendants())
            .filter(process -> process.info().command().orElse("").endsWith("/java"))
            .forEach(ProcessHandle::destroyForcibly);
        assertThat(node.awaitExit(LIMIT)).isNotZero();
        mesh.restart(index);
      }
      await(() -> status().contains("exited three times"));
      assertThat(versionOf(index)).isEqualTo(last);
    }

    private void aVoterOfTheLastReleaseTakesAnUndoForWhichAPausedNodeWaits() throws Exception {
      assertThat(applyTenant("early").err()).isEmpty();
      mesh.operate(OFFICE, "upgrade", "resume");
      awaitAtShip("proving");
      mesh.operate(SHIP, "node", "pause");
      mesh.operate(OFFICE, "upgrade", "undo", "--no-wait");
      awaitAtShip("it is paused");

      mesh.operate(SHIP, "node", "resume");
      assertThat(mesh.operate(OFFICE, "upgrade", "undo").out())
          .contains("2 of 2 nodes are rid of it");
      assertThat(versionOf(SHIP)).isEqualTo(last);
    }

    private void bothUpgrade(String version) throws Exception {
      mesh.operate(OFFICE, "upgrade", "resume");
      await(() -> status().contains("completed"));
      assertThat(mesh.operate(OFFICE, "node", "restart", "--on", "site=ship").out())
          .contains("restarted");
      assertThat(List.of(versionOf(OFFICE), versionOf(SHIP))).containsOnly(version);
    }

    private void bothGoBackWithWhatTheNewReleaseWrote() throws Exception {
      assertThat(applyTenant("late").err()).isEmpty();
      mesh.operate(OFFICE, "upgrade", "undo", "--no-wait");
      await(() -> status().contains("2 of 2 nodes are rid of it"));

      RealMesh.repeatUntilDone(() -> mesh.tryToOperate(SHIP, "key", "create", "afterwards"));
      mesh.awaitHolder("echo", SHIP);
      for (int node : List.of(OFFICE, SHIP)) {
        assertThat(versionOf(node)).isEqualTo(last);
        assertThat(mesh.operateInOwnProcess(node, "policy", "ls").out())
            .contains("Tenant/late", "ApiKey/");
        assertThat(mesh.tryToOperate(node, "status", "--json").out())
            .doesNotContain("state-lost", "upgrade-failed", "policy-refused");
      }
    }

    private Command applyTenant(String name) throws Exception {
      Path files = Files.createDirectories(mesh.directory().resolve("git"));
      Files.writeString(
          files.resolve(name + ".yaml"),
          "{kind: Tenant, name: %s, spec: {rate: 5}}".formatted(name));
      return mesh.operate(OFFICE, "apply", "-f", files.toString());
    }

    private String versionOf(int node) throws IOException {
      return LaterReleases.versionOf(mesh.node(node));
    }

    private String status() throws Exception {
      return mesh.tryToOperate(OFFICE, "upgrade", "status").out();
    }

    private void awaitAtShip(String text) {
      await(() -> mesh.tryToOperate(SHIP, "upgrade", "status").out().contains(text));
    }

    private static void await(Callable<Boolean> condition) {
      Awaitility.await()
          .pollInSameThread()
          .pollInterval(Duration.ofSeconds(1))
          .atMost(LIMIT)
          .until(condition);
    }
  }
}
