// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.WebhookReceiver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** The sources of two nodes, with real Mosquitto and ffmpeg: ids, slow links and large frames. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PipelineSourcesIT {
  private static final List<String> EQUAL_READINGS = Collections.nCopies(3, "[7]");

  /** The photo takes 15 s on the slow link, and a broker may be silent for 10 s. */
  private static final int PHOTO_BYTES = 150_000;

  private static final int SLOW_BYTES_PER_SECOND = 10_000;
  private static final int FAST_BYTES_PER_SECOND = 1_000_000_000;

  private static final String POLICY =
      """
      kind: Pipeline
      name: door
      spec: {site: plant, source: {mqtt: "DOOR", topic: door}, steps: [{model: echo}], sinks: [HOOK]}
      ---
      kind: Pipeline
      name: slow-source
      spec: {site: plant, source: {mqtt: "SLOW", topic: far}, steps: [{model: digits}], sinks: [HOOK]}
      ---
      kind: Pipeline
      name: slow-sink
      spec:
        site: plant
        source: {mqtt: "NEAR", topic: near}
        steps: [{model: digits}]
        sinks: [{mqtt: "SLOW", protocol: 3.1.1, topic: out, snapshot: true}]
      ---
      kind: Pipeline
      name: clip
      spec:
        site: plant
        # The model is on node-1. Only a frame that leaves its node becomes a message.
        nodes: name = "node-2"
        source: {file: clip.mkv, width: 4096}
        steps: [{model: digits}]
        sinks: [HOOK]
      """;

  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private LocalMesh mesh;
  private Mosquitto doorBroker;
  private BrokerLink doorLink;
  private WebhookReceiver hook;
  private Mosquitto.Messages snapshots;

  @BeforeAll
  void start() throws Exception {
    assumeTrue(
        ProgramHost.missingPrograms().isEmpty(),
        () -> "not installed: " + ProgramHost.missingPrograms());
    mesh = keep(LocalMesh.create(Checkout.find(), 2, "plant"));
    mesh.useQuickJit();
    ProgramHost host = host("photos");
    // The first frame is noise, which makes a large JPEG image. The second is gray.
    host.run(
        "ffmpeg",
        "-v error -f lavfi -i color=gray:size=2048x2048:rate=1:duration=2 -vf noise=alls=100:enable='lt(t,1)' -c:v mjpeg -q:v 2 clip.mkv");
    for (NodeProcess node : mesh.nodes()) {
      node.setEnvironment("RHIZOME_SECRET_HOOK", WebhookReceiver.TOKEN);
      node.setEnvironment("RHIZOME_REQUEST_MAX_BYTES", "1MiB");
      Path videos = Files.createDirectories(node.directory().resolve("videos"));
      Files.copy(host.directory().resolve("clip.mkv"), videos.resolve("clip.mkv"));
    }
    mesh.startAll();
    hook = keep(new WebhookReceiver());
    doorBroker = keep(Mosquitto.withDefaultQueue(host("door")));
    doorLink = keep(new BrokerLink(doorBroker.url(), FAST_BYTES_PER_SECOND));
    Mosquitto photos = keep(new Mosquitto(host));
    BrokerLink slow = keep(new BrokerLink(photos.url(), SLOW_BYTES_PER_SECOND));
    snapshots = photos.watch("out");
    mesh.awaitMembers();
    apply(
        POLICY
            .replace("DOOR", doorLink.url())
            .replace("SLOW", slow.url())
            .replace("NEAR", photos.url())
            .replace("HOOK", "{webhook: \"" + hook.url() + "\", tokenSecret: hook}"));
    mesh.pushBuiltIn(1, "echo");
    // A second push would make version 2, whose only copy the last test may kill.
    mesh.load(2, "echo");
    mesh.pushDigits(
        1, Checkout.find().root().resolve("deploy/models/digits.onnx"), "digits", Digits.steps());
    // The photos travel during the first tests. A decoder ignores the padding.
    Path photo = host.directory().resolve("photo.png");
    Files.write(
        photo, Arrays.copyOf(Files.readAllBytes(Checkout.find().sevenImage()), PHOTO_BYTES));
    for (String topic : List.of("far", "near")) {
      photos.awaitSubscriber(topic);
      photos.publish(topic, photo);
    }
  }

  private void apply(String policy) throws Exception {
    Path file = Files.writeString(mesh.directory().resolve("policy.yaml"), policy);
    await().until(() -> mesh.tryToOperate(1, "apply", "-f", file.toString()).exit() == 0);
  }

  private ProgramHost host(String name) throws Exception {
    return ProgramHost.loopback(Files.createDirectory(mesh.directory().resolve(name)));
  }

  private <T extends AutoCloseable> T keep(T program) {
    started.push(program);
    return program;
  }

  @AfterAll
  void stop() throws Exception {
    while (!started.isEmpty()) {
      started.pop().close();
    }
  }

  @Test
  @Order(1)
  void equalMessagesGetNewIdsAfterTheBrokerHasLostItsState() throws Exception {
    doorBroker.awaitSubscriber("door");
    publishAndAwaitIds(3);

    // The broker has saved nothing, so the session is new and its numbers begin again.
    doorBroker.kill();
    doorBroker.startAndAwaitSubscriber("door");
    publishAndAwaitIds(6);

    // The broker saves when it stops. After a kill, it resumes the session with those numbers.
    doorBroker.stop();
    doorBroker.startAndAwaitSubscriber("door");
    publishAndAwaitIds(9);
    doorBroker.kill();
    doorBroker.startAndAwaitSubscriber("door");
    publishAndAwaitIds(12);
  }

  private void publishAndAwaitIds(int total) throws Exception {
    doorBroker.publish("door", EQUAL_READINGS);
    await().until(() -> ids(results("door")).size() >= total);
  }

  @Test
  @Order(2)
  void aFrameThatIsTooLargeGetsAnErrorAndTheNextOneRuns() {
    List<JsonNode> frames = await().until(() -> results("clip"), all -> ids(all).size() == 2);

    assertThat(frames.get(0).path("error").asText()).contains("request.maxBytes", "source.width");
    assertThat(frames).anyMatch(frame -> frame.has("findings"));
  }

  @Test
  @Order(3)
  void aPhotoCrossesASlowLinkFromASourceAndToASink() throws Exception {
    JsonNode read = await().until(() -> results("slow-source"), all -> !all.isEmpty()).get(0);
    JsonNode sent = await().until(snapshots::get, all -> !all.isEmpty()).get(0);

    assertThat(read.at("/findings/0/label").asText()).isEqualTo("7");
    assertThat(sent.path("snapshot").binaryValue()).hasSize(PHOTO_BYTES);
  }

  @Test
  @Order(4)
  void aBacklogBeyondTheBrokersQueueFollowsItsPipelineInOrder() throws Exception {
    List<String> readings = IntStream.range(0, 1_100).mapToObj("[%d]"::formatted).toList();
    apply(meters("node-1", "absent"));
    doorBroker.awaitSubscriber("meters");
    // Each half fits into the broker's queue, so the test does not depend on the node's speed.
    for (int end : List.of(540, 1_080)) {
      doorBroker.publish("meters", readings.subList(end - 540, end));
      awaitQueued("meters", end);
    }

    apply(meters("node-2", "echo"));
    doorBroker.publish("meters", readings.subList(1_080, 1_100));

    await().until(() -> ids(results("meters")).size() >= readings.size());
    assertThat(
            results("meters").stream()
                .map(one -> "[" + one.at("/outputs/y/0").asInt() + "]")
                .distinct())
        .containsExactlyElementsOf(readings);
  }

  /** MQTT 3.1.1 leaves Mosquitto its window of 20 messages. */
  private String meters(String node, String model) {
    return """
    kind: Pipeline
    name: meters
    spec:
      site: plant
      nodes: name = "%s"
      source: {mqtt: "%s", topic: meters, protocol: 3.1.1}
      steps: [{model: %s}]
      sinks: [{webhook: "%s", tokenSecret: hook}]
    """
        .formatted(node, doorBroker.url(), model, hook.url());
  }

  @Test
  @Order(5)
  void messagesRunWhereTheyAreIfTheirPipelineLeavesTheSite() throws Exception {
    String valves = meters("node-1", "absent").replace("meters", "valves");
    apply(valves);
    doorBroker.awaitSubscriber("valves");
    doorBroker.publish("valves", Collections.nCopies(30, "[1]"));
    awaitQueued("valves", 30);

    apply(valves.replace("absent", "echo").replace("site: plant", "site: elsewhere"));

    assertThat(await().until(() -> results("valves"), all -> ids(all).size() == 30))
        .allMatch(result -> result.has("outputs") && result.path("late").asBoolean());
  }

  private void awaitQueued(String pipeline, int count) {
    await()
        .untilAsserted(() ->
            assertThat(mesh.operate(1, "pipeline", "status", pipeline).out())
                .contains("queued: " + count + " "));
  }

  @Test
  @Order(6)
  void theNextOwnerRepeatsTheIdsOfMessagesWhoseAcknowledgementsWereLost() throws Exception {
    doorLink.setDeaf(true);
    doorBroker.publish("door", Collections.nCopies(3, "[8]"));
    List<JsonNode> first = await().until(this::eights, all -> ids(all).size() == 3);
    NodeProcess owner =
        mesh.nodes().stream()
            .filter(node -> node.name().equals(first.get(0).path("node").asText()))
            .findFirst()
            .orElseThrow();
    owner.kill();
    doorLink.setDeaf(false);

    await()
        .until(
            () ->
                eights().stream()
                    .filter(one -> !one.path("node").asText().equals(owner.name()))
                    .toList(),
            again -> ids(again).size() >= 3);
    assertThat(ids(eights())).isEqualTo(ids(first));
  }

  private List<JsonNode> eights() {
    return results("door").stream().filter(one -> one.at("/outputs/y/0").asInt() == 8).toList();
  }

  private List<JsonNode> results(String pipeline) {
    return hook.results().stream()
        .filter(result -> result.path("pipeline").asText().equals(pipeline))
        .toList();
  }

  private static List<String> ids(List<JsonNode> results) {
    return results.stream().map(result -> result.path("id").asText()).distinct().toList();
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(100));
  }
}
