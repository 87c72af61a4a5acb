// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every firing notice that a receiver took is followed by its resolution. */
@Tag("slow")
class AlertResolutionTest {
  private static final Problem CAP = ProblemKind.LINK_CAP.of("c", "b", "spent", "raise it");
  private static final String FIRING = "eu firing link-cap c";
  private static final String RESOLVED = "eu resolved link-cap c";

  private final Path directory;
  private final AlertMesh mesh;
  private final String first;
  private final String second;

  AlertResolutionTest(@TempDir Path directory) {
    this.directory = directory;
    mesh = new AlertMesh(directory);
    mesh.apply("Receiver", "eu", "{url: 'http://eu.example'}");
    mesh.apply("Alert", "away", "{problem: node-absent, enabled: false}");
    mesh.apply("Alert", "sites", "{problem: site-absent, enabled: false}");
    first = mesh.owner("eu", 0);
    second = mesh.owner("eu", 1);
  }

  /** The second owner dies with its copy of the firing notice, and the first resolves the alert. */
  private void leaveAnOldNoticeAtTheSecondOwner() {
    mesh.reaches = (node, receiver) -> false;
    mesh.shared.add(CAP);
    mesh.run(34);
    mesh.dead.add(second);
    mesh.reaches = (node, receiver) -> true;
    mesh.shared.clear();
    mesh.run(60);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  private void freezeAllButTheSecondOwner() {
    mesh.frozen.addAll(List.of("a1", "a2", "b1", "b2"));
    mesh.frozen.remove(second);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, -30_000, 3_600_000})
  void anOwnerThatSendsAnOldFiringNoticeResolvesItWhateverTheClocks(long errorMillis) {
    mesh.clockErrorMillis.put(first, errorMillis);
    leaveAnOldNoticeAtTheSecondOwner();
    freezeAllButTheSecondOwner();
    mesh.start(second);
    mesh.run(20);
    mesh.frozen.clear();
    mesh.run(300);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED, FIRING, RESOLVED);
  }

  @Test
  void anOwnerThatCrashesWhileItSendsAnOldFiringNoticeResolvesIt() {
    leaveAnOldNoticeAtTheSecondOwner();
    freezeAllButTheSecondOwner();
    mesh.crashesSender = true;
    mesh.start(second);
    mesh.run(20);
    assertThat(mesh.dead).containsExactly(second);
    mesh.frozen.clear();
    mesh.start(second);
    mesh.run(300);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED, FIRING, RESOLVED);
  }

  @Test
  void anHeirResolvesAnAlertThatAnOwnerSentInItsLastRound() {
    mesh.local.put(first, CAP);
    for (int round = 0; round < 20 && mesh.told.isEmpty(); round++) {
      mesh.run(2);
    }
    mesh.retire(first);
    mesh.run(300);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void anotherRegionResolvesAnAlertOfTheLastNodeOfTheLargestRegion() {
    mesh.dead.addAll(List.of("a2", "b1", "b2"));
    mesh.shared.add(CAP);
    mesh.run(120);
    assertThat(mesh.told).containsExactly(FIRING);

    mesh.retire("a1");
    mesh.shared.clear();
    List.of("a2", "b1", "b2").forEach(mesh::start);
    mesh.run(300);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void anotherRegionThatWasAnHeirOnlyWhileAnAlertFiredSendsItAgain() {
    mesh.dead.addAll(List.of("a2", "b1", "b2"));
    mesh.shared.add(CAP);
    mesh.run(120);
    List.of("a2", "b1", "b2").forEach(mesh::start);
    mesh.run(60);
    mesh.shared.clear();
    mesh.run(300);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);

    mesh.retire("a1", "a2", "b1", "b2");
    mesh.shared.add(CAP);
    mesh.run(600);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED, FIRING);
  }

  @Test
  void anHeirResolvesAnAlertThatEndedWithBothOwners() {
    mesh.shared.add(CAP);
    mesh.run(60);
    mesh.dead.addAll(List.of(first, second));
    mesh.shared.clear();
    mesh.run(300);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void anHeirLeavesAnAlertOpenWhileItHoldsAlsoInASilence() {
    mesh.shared.add(CAP);
    mesh.run(60);
    mesh.apply("Silence", "s", "{alert: link-cap, until: '2031-01-01T00:00:00Z'}");
    mesh.retire(first, second);
    mesh.run(600);
    assertThat(mesh.told).containsExactly(FIRING);

    mesh.shared.clear();
    mesh.run(300);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void theAlertOfAnAbsentRegionResolvesWhenItsNodesAreRetired() {
    mesh.local.put("c1", ProblemKind.DISK_FULL.of("c1", "c", "full", "delete"));
    mesh.run(180);
    mesh.dead.addAll(List.of("c1", "c2"));
    mesh.run(600);
    assertThat(mesh.told).containsExactly("eu firing disk-full c1");

    mesh.retire("c1", "c2");
    mesh.run(300);
    assertThat(mesh.told).containsExactly("eu firing disk-full c1", "eu resolved disk-full c1");
  }

  @Test
  void theReportedAlertOfARetiredSiteResolves() {
    mesh.report("b").addProblems(CAP.toMessage());
    mesh.run(180);
    mesh.retire("b1", "b2");
    mesh.run(300);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void anAlertResolvesWhenItsRuleIsTurnedOffWhileItsSenderIsAway() {
    mesh.local.put(first, CAP);
    mesh.run(40);
    mesh.dead.add(first);
    mesh.apply("Alert", "problems", "{enabled: false}");
    mesh.run(300);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void ownersThatHaveLostTheQueuedResolutionMakeItAgain() throws IOException {
    mesh.shared.add(CAP);
    mesh.run(60);
    mesh.reaches = (node, receiver) -> false;
    mesh.shared.clear();
    mesh.run(60);
    for (String owner : List.of(first, second)) {
      FileTrees.delete(directory.resolve(owner).resolve("to-eu"));
      mesh.start(owner);
    }
    mesh.reaches = (node, receiver) -> true;
    mesh.run(300);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void anOwnerThatRestartsWithAnOldStateHasItsAlertResolved() throws IOException {
    mesh.local.put(first, ProblemKind.LINK_CAP.of("earlier", CAP.site(), "spent", "raise it"));
    mesh.run(40);
    mesh.local.clear();
    mesh.run(680);
    assertThat(mesh.told).hasSize(2);
    mesh.told.clear();
    Path state = directory.resolve(first).resolve("state");
    byte[] old = Files.readAllBytes(state);
    mesh.local.put(first, CAP);
    mesh.run(40);
    mesh.local.clear();
    FileTrees.delete(directory.resolve(first));
    Files.createDirectory(directory.resolve(first));
    Files.write(state, old);
    mesh.start(first);

    mesh.run(600);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void anOwnerThatIsReplacedByAnEmptyOneHasItsAlertResolved() throws IOException {
    mesh.local.put(first, CAP);
    mesh.run(40);
    mesh.local.clear();
    FileTrees.delete(directory.resolve(first));
    mesh.start(first);
    mesh.run(600);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void anOwnerThatReturnsWithItsProblemOpensTheAlertAgain() {
    mesh.local.put(first, CAP);
    mesh.run(40);
    mesh.dead.add(first);
    mesh.run(300);
    mesh.start(first);
    mesh.run(120);

    assertThat(mesh.told).containsExactly(FIRING, RESOLVED, FIRING);
  }

  @Test
  void theLastNoticeIsTrueAfterRandomFaults() {
    List<String> nodes = List.of("a1", "a2", "b1", "b2");
    for (int seed = 0; seed < 3; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      AlertMesh other = new AlertMesh(directory.resolve("seed" + seed));
      other.apply("Receiver", "eu", "{url: 'http://eu.example'}");
      for (int step = 0; step < 30; step++) {
        String node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(8)) {
          case 0 -> other.local.put(node, CAP);
          case 1 -> other.local.clear();
          case 2 -> other.dead.add(node);
          case 3 -> other.frozen.add(node);
          case 4 -> other.reaches = (from, receiver) -> !from.equals(node);
          case 5 -> other.crashesSender = true;
          default -> {
            other.frozen.remove(node);
            other.start(node);
          }
        }
        other.run(2 * random.nextInt(1, 25));
      }
      other.crashesSender = false;
      other.frozen.clear();
      other.reaches = (from, receiver) -> true;
      List.copyOf(other.dead).forEach(other::start);
      other.run(400);
      List<String> told = other.told.stream().filter(line -> line.contains("link-cap")).toList();
      assertThat(told.isEmpty() ? RESOLVED : told.get(told.size() - 1))
          .as("seed %d: %s", seed, told)
          .isEqualTo(other.local.isEmpty() ? RESOLVED : FIRING);
    }
  }
}
