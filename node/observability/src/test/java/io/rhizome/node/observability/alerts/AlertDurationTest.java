// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rule's {@code for}, with a problem that one node sees: an owner (rank 0 or 1), or another. */
@Tag("slow")
class AlertDurationTest {
  private static final Problem DOWN = ProblemKind.PIPELINE_DOWN.of("door", "b", "down", "look");
  private static final String FIRING = "eu firing pipeline-down door";
  private static final String RESOLVED = "eu resolved pipeline-down door";

  private final AlertMesh mesh;

  AlertDurationTest(@TempDir Path directory) {
    mesh = new AlertMesh(directory);
    mesh.apply("Receiver", "eu", "{url: 'http://eu.example'}");
  }

  private String node(int rank) {
    return rank < 2
        ? mesh.owner("eu", rank)
        : Stream.of("b1", "b2")
            .filter(name -> !name.equals(node(0)) && !name.equals(node(1)))
            .findFirst()
            .orElseThrow();
  }

  private void fail(int rank, int seconds) {
    mesh.local.put(node(rank), DOWN);
    mesh.run(seconds);
    mesh.local.clear();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aBlipAtTheEndOfAMinuteIsNoAlert(int rank) {
    mesh.run(58);
    fail(rank, 2);
    mesh.run(300);
    assertThat(mesh.told).isEmpty();
    assertThat(mesh.events).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aProblemBetweenTwoReportsFiresOnce(int rank) {
    mesh.run(62);
    fail(rank, 54);
    mesh.run(900);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aProblemAcrossTheEndOfAMinuteFiresOnce(int rank) {
    for (int before = 10; before <= 40; before += 30) {
      mesh.told.clear();
      mesh.run(60 - before);
      fail(rank, 44);
      mesh.run(196 + before);
      assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aFlappingProblemThatEveryReportHasIsNoAlert(int rank) {
    for (int i = 0; i < 20; i++) {
      mesh.run(4);
      fail(rank, 26);
    }
    assertThat(mesh.told).isEmpty();
  }

  @Test
  void aProblemThatReturnsBeforeItsEndIsReportedFiresAgain() {
    fail(2, 110);
    mesh.run(14);
    fail(2, 300);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED, FIRING);
  }

  @Test
  void restartedOwnersDoNotRepeatAProblemThatHasEnded() {
    fail(2, 50);
    mesh.run(240);
    mesh.start(node(0));
    mesh.start(node(1));
    mesh.run(300);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void aProblemWithoutADurationNeedsTwoReportsInARow() {
    mesh.report("b").addProblems(DOWN.toMessage());
    mesh.run(60);
    mesh.report("b").clearProblems();
    mesh.run(180);
    assertThat(mesh.told).isEmpty();

    mesh.report("b").addProblems(DOWN.toMessage());
    mesh.run(180);
    assertThat(mesh.told).containsExactly(FIRING);
  }
}
