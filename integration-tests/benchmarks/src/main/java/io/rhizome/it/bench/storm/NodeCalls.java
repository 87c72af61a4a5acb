// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.it.Command;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/** Calls one node as a client or an operator on its host does. Never retries. Thread-safe. */
final class NodeCalls {
  /** Above every deadline of a node, so that a call which outlasts it shows in the history. */
  private static final Duration LIMIT = Duration.ofSeconds(90);

  private static final ObjectMapper JSON = new ObjectMapper();

  private final WanNode node;
  private final WanMesh mesh;

  /**
   * An HTTP response.
   *
   * @param status 0 if no head arrived
   * @param complete false if the connection failed; the body is then the reason
   */
  record Reply(int status, boolean complete, String body, String servedBy) {
    boolean isOk() {
      return complete && status == 200;
    }

    /** Returns the body of a successful response, or else a missing node. */
    JsonNode json() throws IOException {
      return isOk() ? parse(body) : MissingNode.getInstance();
    }

    String describe() {
      return status + " " + body;
    }
  }

  NodeCalls(WanMesh mesh, WanNode node) {
    this.mesh = mesh;
    this.node = node;
  }

  static JsonNode parse(String json) throws IOException {
    return JSON.readTree(json);
  }

  /** Reads a path below {@code /admin/v1}. Returns a missing node if that fails. */
  JsonNode admin(String path) throws IOException, InterruptedException {
    return get("/admin/v1/" + path, mesh.viewerKey()).json();
  }

  Reply get(String path) throws IOException, InterruptedException {
    return get(path, mesh.clientKey());
  }

  Reply get(String path, String apiKey) throws InterruptedException {
    return send(node.request(path, apiKey));
  }

  Reply post(String path, String body) throws IOException, InterruptedException {
    return send(
        node.request(path, mesh.clientKey())
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body)));
  }

  private Reply send(HttpRequest.Builder request) throws InterruptedException {
    AtomicInteger status = new AtomicInteger();
    CompletableFuture<HttpResponse<String>> pending =
        node.http()
            .sendAsync(
                request.build(),
                head -> {
                  status.set(head.statusCode());
                  return HttpResponse.BodySubscribers.ofString(StandardCharsets.UTF_8);
                });
    try {
      HttpResponse<String> response = pending.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      String servedBy = response.headers().firstValue("rhizome-served-by").orElse("");
      return new Reply(response.statusCode(), true, response.body(), servedBy);
    } catch (ExecutionException | TimeoutException e) {
      pending.cancel(true);
      return new Reply(status.get(), false, e.toString(), "");
    }
  }

  /** Runs a command that calls no other node, without checking the exit status. */
  Command operate(String... arguments) throws IOException, InterruptedException {
    return node.tryToOperateInProcess(arguments);
  }

  /** Applies policy documents. The output is JSON with the new {@code version}. */
  Command apply(String yaml) throws IOException, InterruptedException {
    Path file = Files.writeString(Files.createTempFile(mesh.directory(), "policy", ".yaml"), yaml);
    try {
      return operate("apply", "-f", file.toString(), "--json");
    } finally {
      Files.delete(file);
    }
  }
}
