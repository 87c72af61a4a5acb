// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static io.rhizome.it.SharedMesh.BYSTANDER;
import static io.rhizome.it.SharedMesh.LOADED_ON;
import static io.rhizome.it.SharedMesh.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests nodes that crash or leave under load. */
@OnSharedMesh
final class OutageIT {
  private static final int CLIENTS = 2;
  private static final long ANSWERS_BETWEEN = 300;
  private static final Duration ANSWERS_LIMIT = Duration.ofMinutes(2);
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final int REQUESTS_DURING_HANG = 20;

  /**
   * Gossip needs several seconds to declare a hung node dead. Its pending requests are then
   * rerouted.
   */
  private static final Duration HANG_DEADLINE = Duration.ofSeconds(30);

  @Test
  void aHolderKilledUnderLoadCostsNoRequestThatEnteredElsewhereAndServesAgainWhenRestarted(
      LocalMesh mesh, Digits digits) throws IOException, InterruptedException {
    List<SteadyLoad.Entry> survivors = new ArrayList<>();
    try (SteadyLoad load = new SteadyLoad(digits)) {
      enterAtAllBut(LOADED_ON, mesh, load, survivors);
      awaitAnswers(survivors);
      mesh.node(LOADED_ON).kill();
      awaitAnswers(survivors);
      mesh.restart(LOADED_ON);
      awaitServedAlone(mesh, digits);
      awaitAnswers(survivors);
    }
    for (SteadyLoad.Entry entry : survivors) {
      assertThat(entry.failures()).isEmpty();
      assertThat(entry.failed()).isZero();
    }
  }

  @Test
  void anOperatorReadsTheEndOfAKilledRunThroughAnotherNodeAndReportsItWithoutSecrets(
      LocalMesh mesh, Digits digits, @TempDir Path dir) throws Exception {
    NodeProcess victim = mesh.node(LOADED_ON);
    String on = "--on=" + victim.name();
    Path report = dir.resolve("report.json");
    Process follower = mesh.startOperating(BYSTANDER, "node", "logs", on, "--follow", "-n", "1");
    try {
      BufferedReader followed = follower.inputReader(StandardCharsets.UTF_8);
      awaitLine(followed, "Z ");
      // The node logs the origin of a page that it refuses.
      HttpRequest chat =
          HttpRequest.newBuilder(
                  URI.create(
                      "http://127.0.0.1:%d/v1/chat/completions".formatted(victim.httpPort())))
              .header("Origin", "http://hunter2.example")
              .header("Authorization", "Bearer hunter2-key")
              .POST(BodyPublishers.ofString("{\"messages\": [{\"content\": \"hunter2-prompt\"}]}"))
              .build();
      HttpClient.newHttpClient().send(chat, BodyHandlers.discarding());
      awaitLine(followed, "hunter2.example");
      Awaitility.await("the line is in the file")
          .atMost(LIMIT)
          .until(() ->
              mesh.command("node", "logs", victim.directory().toString())
                  .out()
                  .contains("hunter2.example"));
      victim.kill();
      mesh.restart(LOADED_ON);
      awaitServedAlone(mesh, digits);
      awaitLine(followed, "the run before ended abruptly");
      awaitLine(followed, "the node starts");
    } finally {
      follower.destroyForcibly();
    }

    assertThat(mesh.operate(BYSTANDER, "node", "logs", on, "--previous").out())
        .containsSubsequence("hunter2.example", "the run before ended abruptly");
    assertThat(mesh.tryToOperate(BYSTANDER, "doctor", on, "--report=" + report).out())
        .contains(victim.name() + " takes writes");
    assertThat(report)
        .content()
        .contains("glibc", "mesh.port", "WARN OriginGuard: {}", "ended abruptly")
        .doesNotContain("hunter2", "PRIVATE KEY")
        .doesNotContain(Files.readString(mesh.directory().resolve("mesh.key")).strip());
    String stranger = "--operator-key=" + victim.directory().resolve("identity/node.key");
    assertThat(mesh.ask(LOADED_ON, "node", "logs", stranger).exit()).isNotZero();
  }

  private static void awaitLine(BufferedReader output, String text) {
    Awaitility.await("a line with '" + text + "'")
        .atMost(ANSWERS_LIMIT)
        .until(() -> {
          while (output.ready()) {
            if (output.readLine().contains(text)) {
              return true;
            }
          }
          return false;
        });
  }

  @Test
  void aHolderToldToStopDrainsSoThatNoRequestFails(LocalMesh mesh, Digits digits)
      throws IOException, InterruptedException {
    List<SteadyLoad.Entry> survivors = new ArrayList<>();
    try (SteadyLoad load = new SteadyLoad(digits)) {
      enterAtAllBut(LOADED_ON, mesh, load, survivors);
      awaitAnswers(survivors);
      mesh.node(LOADED_ON).terminate();
      mesh.node(LOADED_ON).awaitExit(LIMIT);
      awaitAnswers(survivors);
    }
    mesh.restart(LOADED_ON);
    awaitServedAlone(mesh, digits);
    for (SteadyLoad.Entry entry : survivors) {
      assertThat(entry.failures()).isEmpty();
      assertThat(entry.failed()).isZero();
    }
  }

  @Test
  void aHungHolderDelaysRequestsButLosesNone(LocalMesh mesh, Digits digits)
      throws IOException, InterruptedException {
    mesh.node(LOADED_ON).suspend();
    try {
      for (int i = 0; i < REQUESTS_DURING_HANG; i++) {
        ModelInferResponse answer =
            mesh.client(BYSTANDER).infer(digits.rawRequest(i), HANG_DEADLINE);
        assertThat(InferResponses.nodes(answer)).doesNotContain(mesh.node(LOADED_ON).name());
      }
    } finally {
      mesh.node(LOADED_ON).resume();
    }
    awaitServedAlone(mesh, digits);
  }

  private static void enterAtAllBut(
      int victim, LocalMesh mesh, SteadyLoad load, List<SteadyLoad.Entry> entries) {
    for (int i = 1; i <= NODES; i++) {
      if (i != victim) {
        entries.add(load.enter(mesh.client(i), CLIENTS, false));
      }
    }
  }

  /** Waits for more responses or a failure at each entry node. */
  private static void awaitAnswers(List<SteadyLoad.Entry> entries) {
    SteadyLoad.awaitAnswers(entries, ANSWERS_BETWEEN, ANSWERS_LIMIT);
  }

  private static void awaitServedAlone(LocalMesh mesh, Digits digits) {
    List<String> alone = List.of(mesh.node(LOADED_ON).name());
    Awaitility.await("the restarted holder serves by itself")
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() ->
            InferResponses.nodes(mesh.client(LOADED_ON).infer(digits.rawRequest(0), LIMIT))
                .equals(alone));
    mesh.awaitHolders(Digits.MODEL, 2);
  }
}
