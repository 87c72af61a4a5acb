// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import static io.rhizome.it.containers.SharedContainers.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Command;
import io.rhizome.it.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests the membership of five containers on a degraded network: no healthy node is declared dead,
 * and views converge after recovery. Needs {@link ContainerImage}, and root, nsenter, iptables and
 * iproute2 to change the containers' networks. Skipped with a message otherwise. Runs as part of
 * {@link ContainersIT}.
 */
abstract class BadNetworkCases {
  private static final int VICTIM = 4;

  /** A period longer than the suspicion timeout of an isolated node. */
  private static final Duration LONGER_THAN_ANY_SUSPICION = Nightly.only(Duration.ofSeconds(45));

  private static final String EACH_DEVICE =
      "for d in $(ip -o -4 addr show | awk '$2 != \"lo\" {print $2}'); do ";

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration COMMAND_LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final Pattern DEATH = Pattern.compile("member (\\S+) is dead");
  private static final List<String> TOOLS = List.of("nsenter", "iptables", "tc", "ip");
  private static final List<String> TOOL_DIRECTORIES =
      List.of("/usr/bin", "/usr/sbin", "/bin", "/sbin");

  @BeforeAll
  static void needsToolsForNetworks() throws IOException {
    ContainerImage.assume(BadNetworkCases.class, missing());
  }

  private static String missing() throws IOException {
    if (!ContainerImage.isRoot()) {
      return "no root, to change containers' networks from outside";
    }
    for (String tool : TOOLS) {
      if (TOOL_DIRECTORIES.stream().noneMatch(in -> Files.isExecutable(Path.of(in, tool)))) {
        return "no " + tool;
      }
    }
    return "";
  }

  @AfterEach
  void allSeeAllInTheEnd() {
    mesh().awaitMembers();
  }

  private static ContainerMesh mesh() {
    return ContainersIT.CONTAINERS.mesh();
  }

  @Test
  void onlyTheDisconnectedNodeIsDeclaredDeadAtTwentyPercentLoss() throws Exception {
    onlyTheVictimDiesWhile(
        "iptables -I INPUT -m statistic --mode random --probability 0.2 -j DROP",
        "iptables -D INPUT -m statistic --mode random --probability 0.2 -j DROP",
        () -> mesh().cutOff(VICTIM),
        () -> mesh().reconnect(VICTIM));
  }

  @Test
  void onlyThePausedNodeIsDeclaredDeadAtOneMegabitPerSecond() throws Exception {
    onlyTheVictimDiesWhile(
        EACH_DEVICE + "tc qdisc add dev $d root tbf rate 1mbit burst 16kbit latency 400ms; done",
        EACH_DEVICE + "tc qdisc del dev $d root; done",
        () -> mesh().pause(VICTIM),
        () -> mesh().unpause(VICTIM));
  }

  @Test
  void membershipFallsBackToStreamsWhileUdpIsBlocked() throws Exception {
    onlyTheVictimDiesWhile(
        "iptables -I INPUT -p udp --dport 7700 -j DROP",
        "iptables -D INPUT -p udp --dport 7700 -j DROP",
        () -> mesh().pause(VICTIM),
        () -> mesh().unpause(VICTIM));
  }

  /** Waits for the victim's death, which proves that there was enough time for false deaths too. */
  private static void onlyTheVictimDiesWhile(
      String worse, String mended, Runnable leave, Runnable comeBack) throws Exception {
    Deaths before = Deaths.now();
    int changed = 0;
    try {
      for (int i = 1; i <= NODES; i++) {
        inNetworkOf(i, worse);
        changed = i;
      }
      leave.run();
      try {
        awaitDeathOfOne(before);
        stayingAlive(before);
      } finally {
        comeBack.run();
      }
      mesh().awaitMembers();
    } finally {
      for (int i = 1; i <= changed; i++) {
        inNetworkOf(i, mended);
      }
    }
    assertThat(before.sinceAt(healthy())).as("who was declared dead").hasSize(1);
  }

  private static void awaitDeathOfOne(Deaths before) {
    Awaitility.await("that the others declare one dead")
        .atMost(LIMIT)
        .until(() ->
            !before.sinceAt(healthy()).isEmpty()
                && Arrays.stream(healthy()).allMatch(i -> mesh().membersUsable(i) == NODES - 1));
  }

  private static void stayingAlive(Deaths before) {
    Awaitility.await("that nobody else is declared dead")
        .pollInterval(POLL)
        .during(LONGER_THAN_ANY_SUSPICION)
        .atMost(LONGER_THAN_ANY_SUSPICION.plus(COMMAND_LIMIT))
        .until(() -> before.sinceAt(healthy()).size() == 1);
  }

  private static void inNetworkOf(int node, String script) throws Exception {
    List<String> words =
        List.of("nsenter", "-t", String.valueOf(mesh().pid(node)), "-n", "sh", "-c", script);
    Command.run(Path.of("").toAbsolutePath(), COMMAND_LIMIT, words).orThrow();
  }

  private static int[] all() {
    return new int[] {1, 2, 3, 4, 5};
  }

  private static int[] healthy() {
    return Arrays.stream(all()).filter(i -> i != VICTIM).toArray();
  }

  /** The length of each node's log at a checkpoint. */
  private record Deaths(List<Integer> lengths) {
    static Deaths now() {
      return new Deaths(Arrays.stream(all()).mapToObj(i -> mesh().log(i).length()).toList());
    }

    /** Returns the members that the given nodes have declared dead since the checkpoint. */
    Set<String> sinceAt(int... nodes) {
      Set<String> dead = new TreeSet<>();
      for (int i : nodes) {
        Matcher death = DEATH.matcher(mesh().log(i).substring(lengths.get(i - 1)));
        while (death.find()) {
          dead.add(death.group(1));
        }
      }
      return dead;
    }
  }
}
