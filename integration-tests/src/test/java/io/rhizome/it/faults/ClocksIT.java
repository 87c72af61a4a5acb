// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.WallClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that wall clock steps, even of decades, have no effect. Needs a C compiler for a library
 * that offsets a process's clock, and is skipped with a message without one.
 */
final class ClocksIT {
  private static final int NODES = 4;
  private static final int VOTERS = 3;
  private static final long HOUR_SECONDS = 3_600;
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final List<WallClock> clocks = new ArrayList<>();
  private LocalMesh mesh;
  private MeshPolicy policy;

  @BeforeEach
  void found() throws IOException, InterruptedException {
    if (!NativeLibrary.isCompilerAvailable()) {
      System.out.println("SKIPPED ClocksIT: there is no C compiler `cc`");
    }
    Assumptions.assumeTrue(NativeLibrary.isCompilerAvailable(), "there is no C compiler `cc`");
    Checkout checkout = Checkout.find();
    mesh = LocalMesh.create(checkout, NODES);
    policy = new MeshPolicy(mesh);
    mesh.useQuickJit();
    Path library = NativeLibrary.build(checkout, "wallclock", mesh.directory());
    for (int i = 1; i <= NODES; i++) {
      clocks.add(WallClock.install(library, mesh.node(i)));
    }
    mesh.startAll();
    mesh.awaitMembers();
    policy.awaitVoters(VOTERS);
  }

  @AfterEach
  void stop() {
    if (mesh != null) {
      mesh.close();
    }
  }

  /** Sets the offset of a node's wall clock. */
  private void setClock(int node, long seconds) throws IOException {
    clocks.get(node - 1).setOffset(Duration.ofSeconds(seconds));
  }

  private long secondsTo1970() {
    return WallClock.offsetTo1970().toSeconds();
  }

  private List<Integer> all() {
    return IntStream.rangeClosed(1, NODES).boxed().toList();
  }

  @Test
  void policyKeepsWorkingAcrossWallClockJumps() throws IOException, InterruptedException {
    int leader = policy.leader();
    long term = policy.term(1);
    for (long seconds : List.of(HOUR_SECONDS, -HOUR_SECONDS, secondsTo1970())) {
      setClock(leader, seconds);
      String site = "clock-off-by-" + Math.abs(seconds) + (seconds < 0 ? "-back" : "");
      policy.apply(leader % NODES + 1, site).orThrow();
      policy.awaitSite(all(), site);
    }
    assertThat(mesh.operate(1, "policy", "audit").out()).contains("1970-01-01");
    assertThat(policy.leader()).as("who leads").isEqualTo(leader);
    assertThat(policy.term(1)).as("the term").isEqualTo(term);

    List<Integer> restarted = List.of(leader, follower());
    for (int node : restarted) {
      mesh.node(node).kill();
      setClock(node, secondsTo1970());
      mesh.node(node).start("--set", "log.format=json");
    }
    mesh.awaitReady();
    mesh.awaitMembers();
    for (int node : restarted) {
      String site = "started-in-1970-" + node;
      policy.applySoon(node, site);
      policy.awaitSite(all(), site);
      assertThat(Files.readString(mesh.node(node).log())).contains("1970-01-01");
    }
    policy.awaitVoters(VOTERS);
    for (int i : all()) {
      assertThat(policy.age(i)).as("age").isLessThan(LIMIT);
    }
  }

  /** The node that does not vote. */
  private int follower() {
    SortedSet<Integer> voters = policy.voters();
    return all().stream().filter(i -> !voters.contains(i)).findFirst().orElseThrow();
  }
}
