// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.GuardedNode.Answer;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.WebhookReceiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Pipelines of a {@link GuardedNode} that read a real Mosquitto, with TLS and a password, and send
 * their results to a webhook.
 */
final class GuardedSources implements AutoCloseable {
  private static final String DOCUMENT =
      """
      ---
      kind: Pipeline
      name: %s
      spec:
        site: here
        source: {mqtt: "%s", ca: %s, username: %s, topic: %s, %s}
        sinks: [{webhook: "%s", tokenSecret: hook}]
        %s
      """;

  /** The fields of a source that logs in. */
  static final String LOGIN = "passwordSecret: broker";

  private final GuardedNode node;
  private final Path message;
  private final Mosquitto broker;
  private final WebhookReceiver hook;
  private final Map<String, Pipeline> pipelines = new HashMap<>();
  private final Map<String, String> topics = new HashMap<>();
  private final Map<String, Integer> published = new HashMap<>();
  private int lastTopic;

  /**
   * A pipeline.
   *
   * @param source further fields of its source, separated by commas
   * @param spec its steps, and further fields on lines of their own
   */
  record Pipeline(String name, String source, String spec) {
    static Pipeline of(String name, String model, String... fields) {
      return new Pipeline(
          name, LOGIN, "steps: [{model: %s}]\n  %s".formatted(model, String.join("\n  ", fields)));
    }

    Pipeline reading(String fields) {
      return new Pipeline(name, fields, spec);
    }
  }

  /** Starts the broker and declares the pipelines. Skips the test if a program is missing. */
  GuardedSources(GuardedNode node, List<Pipeline> all) throws IOException, InterruptedException {
    assumeTrue(
        ProgramHost.missingPrograms().isEmpty(),
        () -> "not installed: " + ProgramHost.missingPrograms());
    this.node = node;
    Path directory = Files.createTempDirectory(node.mesh().directory(), "broker");
    message = directory.resolve("message");
    broker = new Mosquitto(ProgramHost.loopback(directory));
    hook = new WebhookReceiver();
    node.setSecret("broker", Mosquitto.PASSWORD);
    node.setSecret("hook", WebhookReceiver.TOKEN);
    declare(all);
  }

  /** Gives each pipeline a new topic, so that it forgets the messages that wait. */
  private void declare(List<Pipeline> some) throws IOException {
    StringBuilder yaml = new StringBuilder();
    for (Pipeline one : some) {
      String topic = "in/" + ++lastTopic + "/data";
      pipelines.put(one.name(), one);
      topics.put(one.name(), topic);
      yaml.append(
          DOCUMENT.formatted(
              one.name(),
              broker.tlsUrl(),
              broker.ca(),
              Mosquitto.USER,
              topic,
              one.source(),
              hook.url(),
              one.spec()));
    }
    node.apply(yaml.toString());
  }

  /** Publishes a message, and returns its result, or the fault for which it waits at the broker. */
  Answer send(String pipeline, byte[] payload) throws Exception {
    int expected = publish(pipeline, payload, 1);
    String fault =
        await()
            .until(
                () -> faults(pipeline),
                now -> now.contains("gets no results") || results(pipeline).size() >= expected);
    if (results(pipeline).size() < expected) {
      declare(List.of(Objects.requireNonNull(pipelines.get(pipeline))));
      // The old message cannot run any more once the new topic is read.
      broker.awaitSubscriber(Objects.requireNonNull(topics.get(pipeline)));
      published.put(pipeline, results(pipeline).size());
      return new Answer(WayIn.WITHIN, fault);
    }
    JsonNode result = results(pipeline).get(expected - 1);
    return new Answer(result.has("error") ? WayIn.WITHIN : 200, result.toString());
  }

  /** Publishes copies of a message without a pause, and returns their results. */
  List<JsonNode> sendCopies(String pipeline, byte[] payload, int copies) throws Exception {
    int expected = publish(pipeline, payload, copies);
    for (int done = expected - copies; done < expected; done++) {
      int before = done;
      await().until(() -> results(pipeline).size() > before);
    }
    return results(pipeline).subList(expected - copies, expected);
  }

  /** Returns the number of results that the pipeline owes in all. */
  private int publish(String pipeline, byte[] payload, int copies) throws Exception {
    String topic = Objects.requireNonNull(topics.get(pipeline), pipeline);
    broker.awaitSubscriber(topic);
    broker.publish(topic, Files.write(message, payload), copies);
    return published.merge(pipeline, copies, Integer::sum);
  }

  /** Returns the faults of a pipeline, as a viewer sees them. */
  String faults(String pipeline) throws IOException, InterruptedException {
    Optional<JsonNode> info =
        node.get("/admin/v1/pipelines", node.viewerKey())
            .json()
            .path("pipelines")
            .valueStream()
            .filter(one -> one.path("name").asText().equals(pipeline))
            .findFirst();
    return info.map(one -> one.path("faults").toString()).orElse("");
  }

  private List<JsonNode> results(String pipeline) {
    return hook.results().stream()
        .filter(result -> result.path("pipeline").asText().equals(pipeline))
        .toList();
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(GuardedNode.LIMIT).pollInterval(Duration.ofMillis(50));
  }

  @Override
  public void close() {
    broker.close();
    hook.close();
  }
}
