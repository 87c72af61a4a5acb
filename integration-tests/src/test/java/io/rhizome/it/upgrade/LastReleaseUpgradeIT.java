// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LaterReleases;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.RealMesh;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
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

  @Test
  void upgradesUnderItsOwnLoaderAndGoesBack(@TempDir Path dir) throws Exception {
    Checkout checkout = Checkout.find();
    Path launcher =
        new Release(checkout, Release.LAST).distribution().unpackInto(dir.resolve("last"));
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
        mesh.operate(
            SHIP,
            "model",
            "push",
            SelfUpgradeIT.example(releases),
            "--name=digits",
            "--postprocess=softmax topk(1)");
        fleet.failRequests();
        LaterReleases.Tree release = releases.next();
        // The command sends 150 MB, which may take longer than the mesh allows its commands.
        Command.run(
                mesh.directory(),
                LIMIT,
                List.of(
                    launcher.toString(),
                    "upgrade",
                    releases.pack(release, ".tar").toString(),
                    "--wave=ship",
                    "--trial=1m",
                    "--no-wait",
                    "--node=" + mesh.node(OFFICE).address(),
                    "--operator-key=" + mesh.operatorKey()))
            .orThrow();

        fleet.crashesTakeTheShipBackAndSpareTheOffice();
        fleet.aVoterOfTheLastReleaseTakesAnUndoForWhichAPausedNodeWaits();
        fleet.bothUpgrade(release.version());
        fleet.aModelThatFailedBeforeDoesNotCount(release.version());
        fleet.bothGoBackWithWhatTheNewReleaseWrote();
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  /** The steps of the test, in a mesh that has the release {@code last} installed. */
  private record Fleet(LocalMesh mesh, String last) {
    private void crashesTakeTheShipBackAndSpareTheOffice() throws Exception {
      NodeProcess ship = mesh.node(SHIP);
      for (int crash = 0; crash < 3; crash++) {
        awaitAtShip("proving");
        // A crash counts once the release has noted that it serves.
        String noted = "probation\\.\\w+\\.0\\.%d\\.(?!stopped).*".formatted(crash);
        await(
            () -> {
              try (Stream<Path> files = Files.list(ship.directory().resolve("releases"))) {
                return files.anyMatch(file -> String.valueOf(file.getFileName()).matches(noted));
              }
            });
        ProcessHandle first = ProcessHandle.of(ship.pid()).orElseThrow();
        Stream.concat(Stream.of(first), first.descendants())
            .filter(process -> process.info().command().orElse("").endsWith("/java"))
            .forEach(ProcessHandle::destroyForcibly);
        assertThat(ship.awaitExit(LIMIT)).isNotZero();
        mesh.restart(SHIP);
      }
      await(() -> status().contains("exited three times"));
      assertThat(versionOf(SHIP)).isEqualTo(last);
      assertThat(mesh.node(OFFICE).directory().resolve("releases")).doesNotExist();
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

    private void aModelThatFailedBeforeDoesNotCount(String version) throws Exception {
      await(
          () -> {
            failRequests();
            return Files.readString(mesh.node(SHIP).log())
                .contains("failed before the upgrade too");
          });
      assertThat(versionOf(SHIP)).isEqualTo(version);
    }

    private void failRequests() {
      RestClient rest = new RestClient(HttpClient.newHttpClient(), mesh.node(SHIP));
      for (int i = 0; i < 10; i++) {
        assertThatThrownBy(() -> rest.infer("digits", SelfUpgradeIT.overflowingRequest()))
            .hasMessageContaining("answered 500");
      }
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
