// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Requests arrive for a model that every node has on disk and none has loaded. */
final class ColdModelScenario implements Scenario {
  private static final int NODES = 4;
  private static final int REQUESTS = 50;
  private static final String LOADS = "loading 'digits' version 1, for which a request waits";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a", "a")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(1);
      mesh.awaitHolders(Digits.MODEL, 1);
      mesh.operate(1, "model", "load", Digits.MODEL, "--on", "node-2,node-3,node-4");
      mesh.awaitHolders(Digits.MODEL, NODES);
      mesh.apply(1, "{kind: Route, name: rare, spec: {models: digits, loadOnDemand: true}}");
      concurrentRequestsAtAllNodesShareOneLoad(mesh, digits);
      theNextNodeLoadsTheModelIfItsOnlyServerIsKilled(mesh, digits);
    }
  }

  private static void concurrentRequestsAtAllNodesShareOneLoad(ScriptedMesh mesh, Digits digits)
      throws Exception {
    unloadEverywhere(mesh);
    SortedSet<Integer> servers = new TreeSet<>();
    List<CompletableFuture<Void>> clients = new ArrayList<>();
    for (int i = 0; i < REQUESTS; i++) {
      int image = i;
      clients.add(
          mesh.world()
              .spawn("client", () -> servers.add(digits.classify(1 + image % NODES, image))));
    }
    clients.forEach(CompletableFuture::join);

    assertThat(servers).hasSize(1);
    assertThat(mesh.all().stream().flatMap(i -> mesh.log(i).stream()))
        .filteredOn(line -> line.contains(LOADS))
        .hasSize(1);
    mesh.awaitHolders(Digits.MODEL, 1);
  }

  private static void theNextNodeLoadsTheModelIfItsOnlyServerIsKilled(
      ScriptedMesh mesh, Digits digits) throws Exception {
    unloadEverywhere(mesh);
    int first = digits.classify(1, 0);
    mesh.awaitHolders(Digits.MODEL, 1);
    mesh.kill(first);

    assertThat(digits.classify(1 + first % NODES, 1)).isNotEqualTo(first);
    mesh.restart(first);
    mesh.awaitMembers();
  }

  /** Unloads the model, and checks that all nodes would then have the same node load it. */
  private static void unloadEverywhere(ScriptedMesh mesh) throws Exception {
    mesh.operate(1, "model", "unload", Digits.MODEL, "--everywhere");
    mesh.awaitHolders(Digits.MODEL, 0);
    SortedSet<String> chosen = new TreeSet<>();
    for (int i : mesh.all()) {
      mesh.eventually(() -> {
        JsonNode route = mesh.json(i, "model", "explain", Digits.MODEL);
        assertThat(route.toString()).contains("chosen; cold: must load the model first");
        chosen.add(route.get("chosen").asText());
      });
    }
    assertThat(chosen).hasSize(1);
  }
}
