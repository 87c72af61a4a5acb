// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.demo;

import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.engine.CountingChat;
import io.rhizome.it.engine.MockEngine;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/** The demo scene in which a node is killed in the middle of a chat, and another one continues. */
final class ChatScene {
  private static final List<Integer> HOLDERS = List.of(1, 5);
  private static final int ENTRY = 2;
  private static final String MODEL = "counter";
  private static final int TOKENS = 20;
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private ChatScene() {}

  /** Tries twice: on a busy machine, the mock loads its classes for longer than the node waits. */
  private static void attach(LocalMesh mesh, int node, MockEngine engine)
      throws IOException, InterruptedException {
    Command first = mesh.tryToOperate(node, "engine", "add", engine.url());
    if (first.err().contains("does not answer within")) {
      mesh.operate(node, "engine", "add", engine.url());
    } else {
      first.orThrow();
    }
  }

  /** Returns whether the client got one whole answer. */
  static boolean run(LocalMesh mesh, Narrator narrator) throws IOException, InterruptedException {
    narrator.step("a chat: two nodes get a mock engine, which counts in place of a language model");
    try (MockEngine first = MockEngine.start("models=" + MODEL, "stepMillis=150");
        MockEngine second = MockEngine.start("models=" + MODEL, "stepMillis=150")) {
      List<MockEngine> engines = List.of(first, second);
      for (int i = 0; i < engines.size(); i++) {
        attach(mesh, HOLDERS.get(i), engines.get(i));
      }
      mesh.awaitHolders(MODEL, HOLDERS.size());
      CountingChat chat =
          CountingChat.start(
              HttpClient.newHttpClient(),
              CountingChat.at(mesh.node(ENTRY).httpPort()),
              MODEL,
              "Count.",
              TOKENS);
      Awaitility.await("the first words")
          .atMost(LIMIT)
          .until(() -> chat.text().contains("5") || chat.hasEnded());
      NodeProcess victim = mesh.node(HOLDERS.get(first.counters().running() > 0 ? 0 : 1));
      String before = chat.text();
      narrator.line("%s streams: %s", mesh.node(ENTRY).name(), before);
      narrator.line(
          "kill -9 %d: %s, whose engine writes the answer, is gone", victim.pid(), victim.name());
      victim.kill();
      Awaitility.await("the end of the chat").atMost(LIMIT).until(chat::hasEnded);
      narrator.line("the stream goes on: %s", chat.text().substring(before.length()));
      narrator.line(
          "%s",
          chat.defect()
              .orElse(
                  "one id, no word missing or twice; the longest pause was %d ms"
                      .formatted(chat.longestPause().toMillis())));

      victim.start();
      victim.awaitReady(LIMIT);
      for (int i = 0; i < engines.size(); i++) {
        mesh.operate(HOLDERS.get(i), "engine", "rm", engines.get(i).url());
      }
      return chat.defect().isEmpty();
    }
  }
}
