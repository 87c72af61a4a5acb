// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests policy in a mesh of real processes: any node accepts writes, three voters store them and
 * all nodes see them. A failed voter is replaced, even if other nodes fail during the replacement.
 * Each test leaves all nodes running.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(1)
final class PolicyIT {
  private static final int NODES = 5;
  private static final int VOTERS = 3;
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Duration POLL = Duration.ofMillis(5);
  private static final String QUICK = "policy.replaceVoterAfter=5s";

  private static final Pattern VOTE_REMOVED = Pattern.compile("\\((\\w+)\\) is no longer a voter");
  private static final Pattern HANDED_OVER = Pattern.compile("handed the lead to node (\\w+)");
  private static final Pattern INVITED = Pattern.compile("making \\S+ \\((\\w+)\\) a voter");

  private LocalMesh mesh;
  private MeshPolicy policy;

  @BeforeAll
  void found() throws IOException, InterruptedException {
    mesh = LocalMesh.create(Checkout.find(), NODES, List.of(), PortPlan.free(NODES, new Random()));
    policy = new MeshPolicy(mesh);
    mesh.useQuickJit();
    start(allBut(List.of()));
    mesh.awaitMembers();
    policy.awaitVoters(VOTERS);
  }

  @AfterAll
  void stop() {
    mesh.close();
  }

  private static int other(int than) {
    return than % NODES + 1;
  }

  private static List<Integer> allBut(List<Integer> gone) {
    return IntStream.rangeClosed(1, NODES).filter(i -> !gone.contains(i)).boxed().toList();
  }

  private void start(List<Integer> nodes) throws IOException, InterruptedException {
    for (int i : nodes) {
      mesh.node(i).start("--set", QUICK);
    }
    for (int i : nodes) {
      mesh.node(i).awaitReady(LIMIT);
    }
  }

  @Test
  void policyAppliedAtOneNodeReachesAllNodes() throws IOException, InterruptedException {
    for (int i = 1; i <= NODES; i++) {
      policy.apply(i, "seen-" + i).orThrow();
      for (int j = 1; j <= NODES; j++) {
        policy.awaitSite(j, "seen-" + i);
      }
    }
  }

  @Test
  void aConflictIsReportedAndNothingIsWritten() throws IOException, InterruptedException {
    policy.apply(1, "contested").orThrow();
    policy.awaitSite(1, "contested");
    Path file = policy.file("contested");
    Files.writeString(file, "version: 999\n" + Files.readString(file).replace("eu", "us"));
    Command refused = mesh.tryToOperate(1, "apply", "-f", file.toString());
    assertThat(refused.exit()).isNotZero();
    assertThat(refused.err()).contains("Site/contested").contains("expected version 999, found");
    assertThat(mesh.operate(1, "get", "Site/contested", "--json").out())
        .contains("\"eu\"")
        .doesNotContain("\"us\"");
  }

  @Test
  void anUnknownOperatorKeyCannotWritePolicy() throws IOException, InterruptedException {
    Path strange = mesh.directory().resolve("strange");
    mesh.command("init", "--nodes", "1", strange.toString()).orThrow();
    Command refused =
        mesh.command(
            "apply",
            "-f",
            policy.file("strange-site").toString(),
            "--node",
            mesh.node(1).address(),
            "--operator-key",
            strange.resolve("operator.key").toString());
    assertThat(refused.exit()).isNotZero();
    Command got = mesh.tryToOperate(1, "get", "Site/strange-site");
    assertThat(got.exit()).isNotZero();
  }

  @Test
  void killingTheLeaderLosesNothingAndAnotherNodeGetsItsVote()
      throws IOException, InterruptedException {
    policy.apply(1, "kept").orThrow();
    int dead = policy.leader();
    int alive = other(dead);
    mesh.node(dead).kill();
    policy.applySoon(alive, "later");
    policy.awaitSite(alive, "kept");
    policy.awaitSite(alive, "later");
    policy.awaitVoters(VOTERS);
    start(List.of(dead));
    policy.awaitSite(dead, "later");
    policy.awaitVoters(VOTERS);
    assertThat(policy.voters()).doesNotContain(dead);
  }

  @Test
  void aLeaderThatIsStoppedHandsOverFirst() throws IOException, InterruptedException {
    policy.applySoon(1, "before-stop");
    int leader = policy.leader();
    int before = named(leader, HANDED_OVER).size();
    mesh.node(leader).terminate();
    mesh.node(leader).awaitExit(LIMIT);
    List<String> successors = named(leader, HANDED_OVER);
    start(List.of(leader));
    policy.awaitVoters(VOTERS);

    assertThat(successors).hasSize(before + 1);
  }

  @Test
  void theLeaderDiesOnceItHasRemovedTheVoteOfADeadNode() throws IOException, InterruptedException {
    policy.apply(1, "before-removal").orThrow();
    int leader = policy.leader();
    int dead = otherVoter(leader);
    int removedBefore = named(leader, VOTE_REMOVED).size();
    mesh.node(dead).kill();

    awaitNamed(leader, VOTE_REMOVED, removedBefore);
    mesh.node(leader).kill();
    start(List.of(leader));

    assertThatOthersVoteAndKnow(dead, "before-removal", "after-removal");
  }

  @Test
  void policySurvivesALostInviteeAndAFullRestart() throws IOException, InterruptedException {
    policy.apply(1, "before-invitation").orThrow();
    int leader = policy.leader();
    int dead = otherVoter(leader);
    int invitedBefore = named(leader, INVITED).size();
    mesh.node(dead).kill();

    int invited = byId(awaitNamed(leader, INVITED, invitedBefore));
    mesh.node(invited).kill();
    start(List.of(invited));
    policy.applySoon(invited, "after-invitation");
    policy.awaitSite(invited, "before-invitation");
    List<Integer> running = allBut(List.of(dead));
    running.forEach(i -> mesh.node(i).kill());
    start(running);

    policy.awaitSite(running, "before-invitation");
    assertThatOthersVoteAndKnow(dead, "after-invitation", "after-restart");
  }

  /**
   * Waits for the next matching log line after the first {@code before}, and returns the node that
   * it names.
   */
  private String awaitNamed(int i, Pattern line, int before) throws IOException {
    Awaitility.await()
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(POLL)
        .until(() -> named(i, line).size() > before);
    return named(i, line).get(before);
  }

  private List<String> named(int i, Pattern line) throws IOException {
    return line.matcher(Files.readString(mesh.node(i).log()))
        .results()
        .map((MatchResult found) -> found.group(1))
        .toList();
  }

  private int byId(String shortId) throws IOException {
    for (int i = 1; i <= NODES; i++) {
      if (mesh.node(i).key().id().shortName().equals(shortId)) {
        return i;
      }
    }
    throw new IllegalStateException("no node " + shortId);
  }

  private int otherVoter(int than) {
    return policy.voters().stream().filter(i -> i != than).findFirst().orElseThrow();
  }

  /**
   * Asserts that three other nodes vote, and that the survivors have the written site and accept
   * another. Then restarts the dead node, which must learn both sites.
   */
  private void assertThatOthersVoteAndKnow(int dead, String written, String next)
      throws IOException, InterruptedException {
    policy.awaitVoters(VOTERS);
    assertThat(policy.voters()).doesNotContain(dead);
    policy.applySoon(other(dead), next);
    List<Integer> others = allBut(List.of(dead));
    policy.awaitSite(others, written);
    policy.awaitSite(others, next);
    start(List.of(dead));
    policy.awaitSite(dead, next);
    policy.awaitSite(dead, written);
  }
}
