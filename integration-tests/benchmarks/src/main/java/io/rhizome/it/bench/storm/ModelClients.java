// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Sends requests for the three models, and judges each answer. Thread-safe. */
final class ModelClients {
  private static final String DATA = "data: ";
  private static final String CHAT_PATH = "/v1/chat/completions";

  private final StormMesh mesh;
  private final History history;
  private final AtomicInteger numbers = new AtomicInteger();

  ModelClients(StormMesh mesh, History history) {
    this.mesh = mesh;
    this.history = history;
  }

  /**
   * Sends a tensor and a chat that are not judged, since a node's first requests load classes and
   * open connections. Returns true if both were answered.
   */
  boolean warmUp(String entry) throws IOException, InterruptedException {
    NodeCalls node = mesh.at(entry);
    return node.post(inferPath(Layout.PINNED_MODEL), Answers.tensorRequest(1)).isOk()
        && node.post(CHAT_PATH, Answers.chatRequest(Layout.CHAT_MODEL, 1, true)).isOk();
  }

  private static String inferPath(String model) {
    return "/v2/models/" + model + "/infer";
  }

  void infer(String entry, String model) throws IOException, InterruptedException {
    int input = Answers.input(numbers.incrementAndGet());
    long beginMillis = history.nowMillis();
    NodeCalls.Reply reply = mesh.at(entry).post(inferPath(model), Answers.tensorRequest(input));
    JsonNode answer = reply.json();
    Event.Outcome outcome = Event.Outcome.FAILED;
    if (reply.isOk()) {
      outcome =
          Answers.isRightTensor(answer, model, input)
              ? Event.Outcome.ANSWERED
              : Event.Outcome.WRONG;
    }
    if (outcome == Event.Outcome.ANSWERED && model.equals(Layout.PLACED_MODEL)) {
      int version = answer.path("model_version").asInt();
      history.add(
          new Event.Version(
              "input " + input, List.of(entry), beginMillis, history.nowMillis(), version));
    }
    String holder = answer.at("/parameters/rhizome_served_by").asText();
    record(entry, model, beginMillis, outcome, holder, "input " + input + ": " + reply.describe());
  }

  void chat(String entry) throws IOException, InterruptedException {
    int tokens = 4 + numbers.incrementAndGet() % 12;
    long beginMillis = history.nowMillis();
    NodeCalls.Reply reply =
        mesh.at(entry).post(CHAT_PATH, Answers.chatRequest(Layout.CHAT_MODEL, tokens, true));
    String detail = tokens + " tokens: " + reply.describe();
    record(entry, Layout.CHAT_MODEL, beginMillis, judge(reply, tokens), reply.servedBy(), detail);
  }

  /** A stream may end early only with an error, and its text until then must be right. */
  static Event.Outcome judge(NodeCalls.Reply reply, int tokens) throws IOException {
    if (!reply.isOk()) {
      return reply.status() == 200 ? Event.Outcome.BROKE_OFF : Event.Outcome.FAILED;
    }
    StringBuilder text = new StringBuilder();
    boolean failed = false;
    for (String line : reply.body().lines().filter(one -> one.startsWith(DATA + "{")).toList()) {
      JsonNode event = NodeCalls.parse(line.substring(DATA.length()));
      text.append(event.at("/choices/0/delta/content").asText());
      failed |= event.has("error");
    }
    String right = Answers.chatText(tokens);
    if (failed && right.startsWith(text.toString())) {
      // A node sends the head of a stream that has long waited, also if no holder has begun it.
      return text.isEmpty() ? Event.Outcome.FAILED : Event.Outcome.BROKE_OFF;
    }
    return right.contentEquals(text) ? Event.Outcome.ANSWERED : Event.Outcome.WRONG;
  }

  private void record(
      String entry,
      String model,
      long beginMillis,
      Event.Outcome outcome,
      String servedBy,
      String detail) {
    history.add(
        new Event.Request(
            entry,
            model,
            beginMillis,
            history.nowMillis(),
            outcome,
            mesh.hostOf(servedBy),
            outcome == Event.Outcome.ANSWERED ? "" : detail));
  }
}
