// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Five real nodes place a model from one document, while load moves and nodes die. */
final class PlacementIT {
  private static final List<String> SITES = List.of("north", "south", "east", "west", "cloud");
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final String POLICY =
      """
      kind: Placement
      name: digits
      spec:
        model: dig*
        replicas: {min: 2, max: 2}
      """;

  @Test
  void replicasFollowLoadAndSurviveNodeLossUnnoticedByClients() throws Exception {
    Checkout checkout = Checkout.find();
    try (LocalMesh mesh =
        LocalMesh.create(
            checkout, SITES.size(), SITES, PortPlan.free(SITES.size(), new Random()))) {
      mesh.useQuickJit();
      mesh.startAll();
      mesh.awaitMembers();
      try {
        apply(mesh);
        disturb(mesh, Digits.read(checkout.digitsTest()));
      } catch (Throwable e) {
        System.err.println(mesh.logTails());
        throw e;
      }
    }
  }

  private static void apply(LocalMesh mesh) throws Exception {
    mesh.pushDigits(1, Checkout.find().root().resolve("deploy/models/digits.onnx"), Digits.MODEL);
    String file = Files.writeString(mesh.directory().resolve("placement.yaml"), POLICY).toString();
    assertThat(mesh.operate(2, "placement", "plan", "-f", file).out())
        .containsPattern("load +digits +1 +node-\\d +there are fewer copies than the minimum");
    assertThat(mesh.ask(2, "placement", "status").out()).contains("policy has no Placement");
    mesh.operate(2, "apply", "-f", file);
    mesh.awaitHolders(Digits.MODEL, 2);
    assertThat(mesh.ask(2, "placement", "status").out()).contains("node-1 (pinned)");
    mesh.operate(1, "unpin", Digits.MODEL);
  }

  private static void disturb(LocalMesh mesh, Digits digits) throws Exception {
    List<Integer> first = awaitCopies(mesh, 1, holders -> true);
    int entry = first.contains(5) ? 4 : 5;
    List<SteadyLoad.Entry> clients = new ArrayList<>();
    try (SteadyLoad load = new SteadyLoad(digits)) {
      clients.add(load.enter(mesh.client(first.get(1)), 2, false));
      SteadyLoad.awaitAnswers(clients, 50, LIMIT);
    }
    try (SteadyLoad load = new SteadyLoad(digits)) {
      clients.add(load.enter(mesh.client(entry), 2, false));
      Awaitility.await("a copy at the new entry")
          .atMost(LIMIT)
          .until(() -> clients.get(1).paths().containsKey(mesh.node(entry).name()));

      first.forEach(holder -> mesh.node(holder).kill());
      awaitCopies(mesh, entry, holders -> Collections.disjoint(holders, first));

      // After the drain, the entry's clients depend on the holder that dies next.
      assertThat(mesh.operate(entry, "drain").out()).contains("drained");
      mesh.node(awaitCopies(mesh, entry, holders -> !holders.contains(entry)).get(0)).kill();
      SteadyLoad.awaitAnswers(clients.subList(1, 2), 200, LIMIT);
    }
    assertThat(clients).allSatisfy(client -> assertThat(client.failures()).isEmpty());
  }

  /** Waits for exactly two warm copies on nodes that meet a condition, and returns those nodes. */
  private static List<Integer> awaitCopies(
      LocalMesh mesh, int asked, Predicate<List<Integer>> condition) {
    return Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(400))
        .until(
            () -> holders(mesh, asked), holders -> holders.size() == 2 && condition.test(holders));
  }

  private static List<Integer> holders(LocalMesh mesh, int asked) throws Exception {
    List<Integer> holders = new ArrayList<>();
    for (JsonNode copy :
        mesh.ask(asked, "placement", "status", "--json").orThrow().json().at("/models/0/copies")) {
      if (copy.path("state").asText().equals("READY")) {
        holders.add(Integer.valueOf(copy.path("node").asText().substring("node-".length())));
      }
    }
    return holders;
  }
}
