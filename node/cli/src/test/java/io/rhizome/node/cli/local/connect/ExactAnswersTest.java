// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.KnownMesh;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.entry.EntryDriver;
import io.rhizome.node.cli.InProcessNodes;
import io.rhizome.node.cli.local.connect.HashingEngine.Fault;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.serving.ports.rest.PageRules;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares an engine's own answers with those through its node, through another node, and through
 * the local endpoint, while engines fail attempts.
 */
@Tag("slow")
final class ExactAnswersTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int SEEDS = 60;
  private static final int CLIENTS = 6;
  private static final List<Fault> FAULTS = List.of(Fault.values());

  private final Map<String, Fault> faults = new ConcurrentHashMap<>();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private record Answer(int status, List<String> type, String body) {}

  @Test
  void passingForwardingAndRetryingChangeNoByte(@TempDir Path dir) throws Exception {
    try (HashingEngine engine = new HashingEngine(faults);
        HashingEngine spare = new HashingEngine(faults)) {
      List<Node> nodes =
          InProcessNodes.startPair(dir, List.of(url(engine.port()), url(spare.port())));
      try (Node entry = nodes.get(0);
          Node holder = nodes.get(1);
          EntryDriver<EntryConnection> entries =
              EntryDriver.start(
                  NodeAddress.parse("plain://" + entry.apiEndpoint()),
                  new Credentials("", null, null, KnownMesh.NOTHING),
                  null,
                  EntryConnection.TRANSPORT,
                  change -> {});
          LocalEndpoint local =
              LocalEndpoint.start(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                  PageRules.ofGateway(List.of(), List.of(), true),
                  entries)) {
        List<Integer> ports =
            List.of(holder.httpEndpoint().port(), entry.httpEndpoint().port(), local.port());
        await()
            .atMost(LIMIT)
            .until(() -> holder.engines().stream().noneMatch(each -> each.models().isEmpty()));
        for (int port : ports) {
          await()
              .atMost(LIMIT)
              .until(
                  () -> post(port, "/v1/completions", "{\"model\":\"org-m-1\"}").status() == 200);
        }
        compareAtOnce(engine.port(), ports);
      }
    }
  }

  private void compareAtOnce(int enginePort, List<Integer> ports) throws Exception {
    ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);
    try {
      List<Future<?>> runs = new ArrayList<>();
      for (long seed : new Random(1).longs(SEEDS).toArray()) {
        runs.add(clients.submit(() -> compare(seed, enginePort, ports)));
      }
      for (Future<?> run : runs) {
        run.get();
      }
    } finally {
      clients.shutdownNow();
    }
  }

  private void compare(long seed, int enginePort, List<Integer> ports) {
    Random random = new Random(seed);
    boolean chat = random.nextBoolean();
    String path =
        (chat ? "/v1/chat/completions" : "/v1/completions") + (random.nextBoolean() ? "" : "?a=b");
    String prompt =
        chat ? "\"messages\":[{\"role\":\"user\",\"content\":\"%s\"}]" : "\"prompt\":\"%s\"";
    String body =
        "{ %s,\n\"model\":\"org/m:1\", \"seed\":%d, \"top_p\":0.10e1%s}"
            .formatted(
                prompt.formatted(HashingEngine.text(random, 1 << random.nextInt(18))),
                seed,
                random.nextBoolean()
                    ? ""
                    : ",\"stream\":true,\"stream_options\":{\"include_usage\":true}");
    Answer direct = post(enginePort, path, body);

    for (int way = 0; way < ports.size(); way++) {
      if (random.nextBoolean()) {
        faults.put(body, FAULTS.get(random.nextInt(FAULTS.size())));
      }
      String sent = random.nextBoolean() ? body : body.replace("org/m:1", "org-m-1");
      assertThat(post(ports.get(way), path, sent))
          .as("seed %d, way %d", seed, way)
          .isEqualTo(direct);
      assertThat(faults.get(body)).as("the unused fault of seed %d", seed).isNull();
    }
  }

  private Answer post(int port, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url(port) + path))
            .timeout(LIMIT)
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response =
        http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    return new Answer(
        response.statusCode(), response.headers().allValues("content-type"), response.body());
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }
}
