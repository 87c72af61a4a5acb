// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.monitoring.Scrape;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.RtspCamera;
import io.rhizome.it.sources.WebhookReceiver;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Pipelines with real Mosquitto, MediaMTX and ffmpeg: two nodes at a plant, and one in a cloud. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PipelinesIT {
  private static final List<Integer> PLANT = List.of(1, 3);
  private static final int CLOUD = 2;
  private static final int MESSAGES = 600;

  private static final String POLICY =
      """
      {kind: Site, name: plant, spec: {tier: edge, region: eu, residencyZone: eu}}
      ---
      {kind: Site, name: cloud, spec: {tier: cloud, region: us, residencyZone: us}}
      ---
      {kind: Route, name: local, spec: {models: finder, residencyZones: [eu]}}
      ---
      kind: Pipeline
      name: door
      spec:
        site: plant
        viewers: true
        source: {rtsp: CAMERA, username: viewer, passwordSecret: camera, fps: 2}
        steps: [{model: finder}, {model: digits, input: boxes}]
        sinks: [{mqtt: BROKER, protocol: 3.1.1, topic: out/door, changes: true, snapshot: true}]
      ---
      kind: Pipeline
      name: motor
      spec:
        site: plant
        source:
          {mqtt: TLS, ca: CERTIFICATE, username: plant, passwordSecret: broker, topic: motor/+, fields: [n, a.x]}
        steps: [{model: echo}]
        sinks:
          - {name: bus, mqtt: BROKER, topic: out/motor}
          - {name: hook, webhook: HOOK, tokenSecret: hook}
      ---
      kind: Pipeline
      name: reader
      spec:
        steps: [{model: digits, escalate: {model: large, when: {labels: [7]}, timeout: 20s}}]
      ---
      kind: Pipeline
      name: photos
      spec:
        site: plant
        source: {mqtt: BROKER, protocol: 3.1.1, topic: photos}
        steps: [{model: reader}]
        sinks: [{mqtt: BROKER, topic: out/photos}]
      ---
      kind: Pipeline
      name: clip
      spec:
        site: plant
        source: {file: clip.mkv, fps: 5, skipUnchanged: true}
        steps: [{model: digits}]
      ---
      kind: Pipeline
      name: playlist
      spec: {site: cloud, source: {file: list.mp4}, steps: [{model: digits}]}
      ---
      kind: Pipeline
      name: orphan
      spec: {site: plant, nodes: tier = gpu, source: {file: clip.mkv}, steps: [{model: digits}]}
      """;

  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private LocalMesh mesh;
  private Mosquitto broker;
  private RtspCamera camera;
  private WebhookReceiver hook;
  private Mosquitto.Messages door;
  private String viewerKey;

  @BeforeAll
  void start() throws Exception {
    assumeTrue(
        ProgramHost.missingPrograms().isEmpty(),
        () -> "not installed: " + ProgramHost.missingPrograms());
    mesh = keep(LocalMesh.create(Checkout.find(), 3, "plant", "cloud"));
    mesh.useQuickJit();
    for (NodeProcess node : mesh.nodes()) {
      node.setEnvironment("RHIZOME_SECRET_CAMERA", RtspCamera.PASSWORD);
      node.setEnvironment("RHIZOME_SECRET_BROKER", Mosquitto.PASSWORD);
      node.setEnvironment("RHIZOME_SECRET_HOOK", WebhookReceiver.TOKEN);
    }
    mesh.startAll();
    ProgramHost host =
        ProgramHost.loopback(Files.createDirectory(mesh.directory().resolve("programs")));
    broker = keep(new Mosquitto(host));
    camera = keep(new RtspCamera(host, "-f lavfi -i color=white:size=64x64:rate=10"));
    hook = keep(new WebhookReceiver());
    door = broker.watch("out/door");
    makeVideos(host);
    mesh.awaitMembers();
    pushModels();
    String policy =
        POLICY
            .replace("CAMERA", quoted(camera.url()))
            .replace("BROKER", quoted(broker.url()))
            .replace("TLS", quoted(broker.tlsUrl()))
            .replace("HOOK", quoted(hook.url()))
            .replace("CERTIFICATE", broker.ca());
    Path file = Files.writeString(mesh.directory().resolve("policy.yaml"), policy);
    await()
        .untilAsserted(() ->
            assertThat(mesh.tryToOperate(1, "apply", "-f", file.toString()))
                .matches(done -> done.exit() == 0));
    viewerKey = mesh.operate(1, "key", "create", "screen", "--role", "viewer").out().strip();
  }

  private <T extends AutoCloseable> T keep(T program) {
    started.push(program);
    return program;
  }

  private static String quoted(String text) {
    return '"' + text + '"';
  }

  /** The clip has a black second and a white one. The playlist names it by its full path. */
  private void makeVideos(ProgramHost host) throws Exception {
    host.run(
        "ffmpeg",
        "-v error -f lavfi -i color=black:size=64x64:rate=10:duration=2 -vf negate=enable='gte(t,1)' clip.mkv");
    Path clip = host.directory().resolve("clip.mkv");
    for (NodeProcess node : mesh.nodes()) {
      Path videos = Files.createDirectories(node.directory().resolve("videos"));
      Files.copy(clip, videos.resolve("clip.mkv"));
      Files.writeString(videos.resolve("list.mp4"), "ffconcat version 1.0\nfile clip.mkv\n");
    }
  }

  private void pushModels() throws Exception {
    Path digits = Checkout.find().root().resolve("deploy/models/digits.onnx");
    mesh.pushDigits(CLOUD, digits, "large", Digits.steps());
    mesh.pushBuiltIn(PLANT.get(0), "echo");
    mesh.load(PLANT.get(1), "echo");
    mesh.pushDigits(1, digits, "digits", Digits.steps());
    mesh.operate(
        1,
        "model",
        "push",
        Checkout.find()
            .root()
            .resolve("node/executor/src/test/resources/models/yolo.onnx")
            .toString(),
        "--name",
        "finder");
    mesh.awaitHolders("finder", 1);
    mesh.awaitHolders("large", 1);
  }

  @AfterAll
  void stop() throws Exception {
    while (!started.isEmpty()) {
      started.pop().close();
    }
  }

  @Test
  @Order(1)
  void sendsACamerasChangesWithASnapshotAndTheFindingsInEachBox() throws Exception {
    JsonNode change = await().until(door::get, all -> !all.isEmpty()).get(0);

    assertThat(change.at("/findings/0/box/xmax").asInt()).isPositive();
    assertThat(change.at("/findings/0/findings/0/model").asText()).isEqualTo("digits");
    assertThat(change.path("appeared")).isNotEmpty().isEqualTo(change.path("present"));
    assertThat(
            ImageIO.read(new ByteArrayInputStream(change.path("snapshot").binaryValue()))
                .getWidth())
        .isEqualTo(64);
    assertThat(mesh.operate(1, "pipeline", "tail", "door", "--count", "3").out().lines())
        .hasSize(3)
        .doesNotHaveDuplicates();
    await()
        .untilAsserted(() ->
            assertThat(mesh.operate(CLOUD, "pipeline", "ls").out())
                .containsPattern("door +running +plant"));
  }

  @Test
  @Order(2)
  void showsAFrameOnlyToViewersThatItAllowsAndOnlyWithinResidency() throws Exception {
    for (int node : PLANT) {
      String frame =
          await().until(() -> frame(node, "door", viewerKey), text -> text.startsWith("200"));
      assertThat(frame).contains("image/jpeg", "\"box\"");
    }

    assertThat(frame(1, "door", "")).startsWith("401");
    assertThat(frame(1, "clip", viewerKey)).startsWith("403").contains("spec.viewers");
    await()
        .untilAsserted(() ->
            assertThat(frame(CLOUD, "door", viewerKey))
                .startsWith("403")
                .contains("residencyZones"));
    assertThat(mesh.tryToOperate(CLOUD, "pipeline", "tail", "door").err())
        .contains("residencyZones");
  }

  @Test
  @Order(3)
  void playsAFileOnceWithoutItsUnchangedFramesAndRefusesAPlaylist() throws Exception {
    await()
        .untilAsserted(() -> {
          JsonNode clip = status("clip");
          assertThat(clip.path("state").asText()).isEqualTo("ended");
          // One play has ten frames. A node that owns the clip twice counts both plays.
          assertThat(clip.at("/inputs/kept").asInt()).isGreaterThanOrEqualTo(2);
          assertThat(clip.at("/inputs/unchanged").asInt()).isGreaterThanOrEqualTo(8);
        });
    await()
        .until(
            () -> status("playlist").path("faults").toString(),
            faults -> faults.contains("not on whitelist"));
  }

  @Test
  @Order(4)
  void resumesAfterTheCameraFroze() throws Exception {
    camera.freeze();
    await()
        .until(
            () -> status("door").path("faults").toString(),
            faults -> faults.contains("cannot read its source"));
    camera.restart();

    // A slow machine drops frames, which is a fault too.
    await()
        .until(
            () -> status("door"),
            now ->
                now.path("state").asText().equals("running")
                    && !now.path("faults").toString().contains("cannot read its source"));
    String commands = await().until(PipelinesIT::commandLines, all -> all.contains("rawvideo"));
    assertThat(commands).doesNotContain("camera-pa55");
  }

  private static String commandLines() {
    return ProcessHandle.current()
        .descendants()
        .flatMap(process -> process.info().commandLine().stream())
        .collect(Collectors.joining("\n"));
  }

  @Test
  @Order(5)
  void escalatesAndGivesEqualMessagesIdsOfTheirOwn() throws Exception {
    Mosquitto.Messages photos = broker.watch("out/photos");
    awaitRunning("photos");
    broker.publish("photos", List.of("no image"));
    broker.publish("photos", Checkout.find().sevenImage());
    broker.publish("photos", Checkout.find().sevenImage());

    List<JsonNode> results = await().until(photos::get, all -> ids(all).size() == 3);
    assertThat(results.get(0).path("error").asText()).contains("PNG");
    // A result may come twice, so the position of the others is unknown.
    assertThat(results)
        .anySatisfy(result -> {
          assertThat(result.at("/findings/0/label").asText()).isEqualTo("7");
          assertThat(result.at("/findings/0/model").asText()).isEqualTo("large");
          assertThat(result.path("escalation").asText()).isEqualTo("answered");
        });
    await().untilAsserted(() -> assertThat(askReader()).contains("answered", "large"));
  }

  @Test
  @Order(6)
  void losesNoMessageWhenItsNodeDiesTheBrokerRestartsAndASinkIsAway() throws Exception {
    Mosquitto.Messages bus = broker.watch("out/motor");
    awaitRunning("motor");
    hook.setAway(true);

    broker.publish("motor/1", readings(0));
    String owner = await().until(bus::get, all -> all.size() > 20).get(20).path("node").asText();
    int victim =
        PLANT.stream()
            .filter(node -> mesh.node(node).name().equals(owner))
            .findFirst()
            .orElseThrow();
    mesh.node(victim).kill();
    broker.publish("motor/1", readings(MESSAGES / 3));
    await()
        .until(
            bus::get,
            all -> all.stream().anyMatch(one -> !one.path("node").asText().equals(owner)));
    broker.restart();
    broker.publish("motor/1", readings(2 * MESSAGES / 3));
    mesh.restart(victim);
    hook.setAway(false);

    await()
        .until(() ->
            numbers(bus.get()).size() == MESSAGES && numbers(hook.results()).size() == MESSAGES);
    assertThat(ids(bus.get())).hasSize(MESSAGES).isEqualTo(ids(hook.results()));
    await()
        .until(() ->
            Scrape.parse(get(victim, "/metrics", viewerKey).substring(4))
                    .sum("rhizome_pipeline_sink_results_total", "sink", "hook")
                > 0);
  }

  @Test
  @Order(7)
  void keepsTheFirstAnswerWhileTheLargeModelIsOutOfReach() throws Exception {
    mesh.node(CLOUD).kill();

    await()
        .untilAsserted(() -> assertThat(askReader()).contains("failed", "escalationError", ":7"));
  }

  @Test
  @Order(8)
  void logsNoPassword() throws Exception {
    for (NodeProcess node : mesh.nodes()) {
      assertThat(Files.readString(node.log()))
          .doesNotContain("camera-pa55", Mosquitto.PASSWORD, WebhookReceiver.TOKEN);
    }
  }

  @Test
  @Order(9)
  void raisesAProblemForAPipelineThatNoNodeMayRun() throws Exception {
    await()
        .until(() -> mesh.tryToOperate(1, "status").out().contains("pipeline orphan has no node"));
  }

  @Test
  @Order(20)
  void keepsQueuedResultsThroughARenameADeletionAndARetirement() throws Exception {
    mesh.node(CLOUD).kill();
    mesh.restart(CLOUD);
    mesh.awaitMembers();
    try (WebhookReceiver ledger = new WebhookReceiver()) {
      ledger.setAway(true);
      String sink = "webhook: %s, tokenSecret: hook".formatted(quoted(ledger.url()));
      String unnamed = ledger("unnamed", "{%s}".formatted(sink));
      String named =
          ledger(
              "named",
              "{name: bus, mqtt: %s, topic: out/l}, {name: books, %s}"
                  .formatted(quoted(broker.url()), sink));
      mesh.operate(1, "apply", "-f", unnamed);
      await().until(() -> mesh.tryToOperate(CLOUD, "pipeline", "status", "ledger").exit() == 0);
      awaitRunning("ledger");
      broker.publish("ledger", readings(0).subList(0, 20));
      JsonNode queue =
          await()
              .until(
                  () -> status("ledger").at("/sinks/0"), now -> now.path("queued").asInt() == 20);
      String holder = queue.path("node").asText();

      mesh.operate(1, "apply", "-f", named);
      await()
          .until(() ->
              mesh.operate(CLOUD, "node", "revoke", holder, "--dry-run")
                  .out()
                  .contains("20 queued result(s) for sink books"));
      await().until(() -> mesh.tryToOperate(CLOUD, "policy", "diff", "-f", named).exit() == 0);
      assertThat(mesh.tryToOperate(CLOUD, "policy", "rm", "Pipeline/ledger").err())
          .contains(holder + " has 20 queued result(s) for sink books", "--force");
      mesh.operate(1, "policy", "rm", "Pipeline/ledger", "--force");
      await()
          .until(() ->
              mesh.tryToOperate(1, "pipeline", "discard", "ledger", "--on", holder)
                  .out()
                  .contains("would delete 20"));
      mesh.operate(1, "apply", "-f", named);

      assertThat(mesh.operate(CLOUD, "node", "retire", holder).out())
          .contains("sink books of pipeline ledger", "retired");
      NodeProcess retired =
          mesh.nodes().stream()
              .filter(node -> node.name().equals(holder))
              .findFirst()
              .orElseThrow();
      await().until(() -> Files.readString(retired.log()).contains("stops all work"));
      broker.publish("ledger", readings(20).subList(0, 20));
      ledger.setAway(false);

      await().until(() -> numbers(ledger.results()).size() == 40);
      assertThat(ledger.results())
          .filteredOn(result -> result.at("/outputs/y/0").asInt() >= 20)
          .noneMatch(result -> result.path("node").asText().equals(holder));
    }
  }

  /** Writes a pipeline with these sinks, and returns its file. */
  private String ledger(String file, String sinks) throws Exception {
    String document =
        """
        kind: Pipeline
        name: ledger
        spec:
          site: plant
          source: {mqtt: %s, topic: ledger, fields: [n, a.x]}
          steps: [{model: echo}]
          sinks: [%s]
        """
            .formatted(quoted(broker.url()), sinks);
    return Files.writeString(mesh.directory().resolve(file + ".yaml"), document).toString();
  }

  private static List<String> readings(int first) {
    return IntStream.range(first, first + MESSAGES / 3)
        .mapToObj("{\"n\":%d,\"a\":{\"x\":0.5}}"::formatted)
        .toList();
  }

  private static Set<Integer> numbers(List<JsonNode> results) {
    return results.stream()
        .map(result -> result.at("/outputs/y/0").asInt(-1))
        .collect(Collectors.toSet());
  }

  private static Set<String> ids(List<JsonNode> results) {
    return results.stream().map(result -> result.path("id").asText()).collect(Collectors.toSet());
  }

  private String askReader() throws Exception {
    Command answer =
        mesh.ask(
            1, "infer", "reader", "--json", "--image", Checkout.find().sevenImage().toString());
    return answer.out() + answer.err();
  }

  private JsonNode status(String pipeline) throws Exception {
    return mesh.operate(CLOUD, "pipeline", "status", pipeline, "--json").json().at("/pipelines/0");
  }

  private void awaitRunning(String pipeline) {
    await().until(() -> status(pipeline).path("state").asText().equals("running"));
  }

  private String frame(int node, String pipeline, String key) throws Exception {
    return get(node, "/admin/v1/pipelines/" + pipeline + "/frame", key);
  }

  /** Returns the status, a space and the body. */
  private String get(int node, String path, String key) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + mesh.node(node).httpPort() + path));
    GuardedNode.authorization(key).forEach(request::header);
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(90))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(300));
  }
}
