// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.function.Executable;

/**
 * One mesh loses its operator key and then a site, and retires two nodes. The tests run in order.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MembersIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String ON_SHIP = "logbook";
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private static LocalMesh mesh;
  private static Digits digits;

  @BeforeAll
  static void start() throws Exception {
    Checkout checkout = Checkout.find();
    digits = Digits.read(checkout.digitsTest());
    mesh = LocalMesh.create(checkout, 3, List.of("a", "b", "ship"), PortPlan.free(4, new Random()));
    mesh.useQuickJit();
    mesh.startAll();
    mesh.awaitMembers();
    mesh.pushDigits(1);
    mesh.pushBuiltInAs(3, ON_SHIP, "echo");
    mesh.awaitHolders(ON_SHIP, 1);
    mesh.awaitHolders(Digits.MODEL, 1);
    // A mesh that has only two voters yet would lose its majority with node 3.
    new MeshPolicy(mesh).awaitVoters(3);
  }

  @AfterAll
  static void stop() {
    mesh.close();
  }

  @Test
  @Order(1)
  void threeCommandsReplaceALeakedKeyWhileRequestsGoOn() throws Exception {
    Path leaked =
        Files.copy(
            mesh.operatorKey(),
            mesh.directory().resolve("leaked.key"),
            StandardCopyOption.COPY_ATTRIBUTES);
    underLoad(
        2,
        () -> {
          mesh.operate(2, "operator", "add", "second");
          Files.move(
              mesh.directory().resolve("second.key"),
              mesh.operatorKey(),
              StandardCopyOption.REPLACE_EXISTING);
          for (int i = 1; i <= 3; i++) {
            awaitOutput(i, "second \\*", "operator", "ls");
          }
          assertThat(mesh.operate(2, "revoke", "operator", "--operator", "--dry-run").out())
              .containsPattern("digits version 1 \\(\\w+\\) on node-1 has this key's signature");
          assertThat(mesh.operate(2, "model", "sign").out())
              .containsPattern("signed digits version 1 \\(\\w+\\) on node-1")
              .containsPattern("signed logbook version 1 \\(\\w+\\) on node-3");
          assertThat(
                  mesh.operate(2, "revoke", "operator", "--operator", "--reason", "leaked").out())
              .contains("Operator/operator revoked")
              .doesNotContain("signature");
        });
    await()
        .until(
            () -> mesh.ask(2, "operator", "ls", "--operator-key", leaked.toString()).exit() != 0);
    assertThat(mesh.operate(2, "operator", "ls", "--json").json().get("operators")).hasSize(1);
  }

  @Test
  @Order(2)
  void aLostSiteStaysListedAfterAPowerCutAndOnANodeThatJoinsLater() throws Exception {
    mesh.node(3).kill();
    awaitOutput(1, "node-3 +\\w+ +dead, last seen", "nodes");
    for (int i = 1; i <= 2; i++) {
      mesh.node(i).terminate();
      mesh.node(i).awaitExit(LIMIT);
    }
    mesh.node(2).start();
    mesh.restart(1);
    mesh.node(2).awaitReady(LIMIT);
    await().until(() -> mesh.tryToOperate(1, "rotate-key").exit() == 0);
    mesh.join(mesh.token(1)).awaitReady(LIMIT);

    for (int i : List.of(1, 4)) {
      awaitOutput(i, "node-3 +\\w+ +dead, last seen 20\\S+Z +ship", "nodes");
      awaitOutput(i, "3 usable of 4", "status");
      await().untilAsserted(() -> assertShowsTheLostSite(i));
    }
    // The restart loaded the model under its new signature.
    awaitOutput(4, "digits +1 +\\w+ +node-1", "model", "ls");
  }

  private static void assertShowsTheLostSite(int i) throws Exception {
    assertThat(mesh.operate(i, "status").out())
        .contains("no node of site ship is in reach: node-3", "model logbook is down");
    assertThat(mesh.operate(i, "top", "--once").out()).contains("3 of 4 nodes up");
    assertThat(mesh.operate(i, "model", "ls").out())
        .containsPattern("logbook +1 +\\w+ +\\(down\\).* node-3");
    assertThat(mesh.operate(i, "nodes", "--links").err()).contains("no report from node-3");
    assertThat(get(i, "/v2/models/" + ON_SHIP).statusCode()).isEqualTo(503);
    assertThat(get(i, "/metrics").body()).contains("rhizome_members{status=\"dead\"} 1");
    assertThat(get(i, "/admin/v1/mesh").body()).contains("\"site\":\"ship\"");
  }

  @Test
  @Order(3)
  void aDeadNodeIsRetiredOnceItsModelsAreGivenUp() throws Exception {
    Command refused = mesh.tryToOperate(1, "retire", "node-3");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.out() + refused.err())
        .contains("logbook version 1 has no other holder", "--force");

    mesh.operate(1, "retire", "node-3", "--force");

    awaitOutput(4, "3 usable of 3", "status");
    assertThat(mesh.operate(4, "nodes").out()).doesNotContain("node-3");
    await()
        .untilAsserted(
            () -> assertThat(get(4, "/v2/models/" + ON_SHIP).statusCode()).isEqualTo(404));
  }

  @Test
  @Order(4)
  void aLivingNodeHandsOverItsModelsAndItsVote() throws Exception {
    mesh.pushBuiltInAs(1, "shelved", "echo");
    mesh.operate(1, "model", "unload", "shelved");
    awaitOutput(2, "shelved +1 +\\w+ +- +- +node-1", "model", "ls");
    String id = mesh.operate(1, "status", "--json").json().get("node_id").asText();

    underLoad(
        4,
        () ->
            assertThat(mesh.operate(1, "retire", "node-1").out()).contains("Node/node-1 retired"));

    awaitOutput(4, "2 usable of 2", "status");
    awaitOutput(4, "digits +1 +\\w+ +node-[24]", "model", "ls");
    awaitOutput(4, "shelved +1 +\\w+ +- +- +node-[24]", "model", "ls");
    await()
        .untilAsserted(
            () -> {
              JsonNode policy = mesh.operate(4, "policy", "status", "--json").json();
              assertThat(policy.get("voters").toString()).doesNotContain(id);
              // The retirement ends with a new mesh key, on which the next rotation builds.
              assertThat(policy.findValuesAsText("lag")).containsOnly("0");
            });
    mesh.operate(4, "rotate-key");
  }

  private static void underLoad(int entry, Executable work) {
    try (SteadyLoad load = new SteadyLoad(digits)) {
      SteadyLoad.Entry clients = load.enter(mesh.client(entry), 1, false);
      SteadyLoad.awaitAnswers(List.of(clients), 20, LIMIT);
      Assertions.assertDoesNotThrow(work, mesh::logTails);
      SteadyLoad.awaitAnswers(List.of(clients), 20, LIMIT);
      assertThat(clients.failures()).isEmpty();
    }
  }

  private static void awaitOutput(int node, String pattern, String... command) {
    await()
        .untilAsserted(
            () ->
                assertThat(mesh.tryToOperate(node, command).out())
                    .as(mesh::logTails)
                    .containsPattern(pattern));
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(500))
        .pollDelay(Duration.ZERO);
  }

  private static HttpResponse<String> get(int node, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + mesh.node(node).httpPort() + path);
    return HTTP.send(
        HttpRequest.newBuilder(uri).timeout(LIMIT).build(), HttpResponse.BodyHandlers.ofString());
  }
}
