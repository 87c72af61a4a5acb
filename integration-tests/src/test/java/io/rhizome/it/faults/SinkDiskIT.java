// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.SmallDisk;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.WebhookReceiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;

/**
 * Tests a sink's queue that shares a small disk with policy. Skipped if no tmpfs can be mounted.
 */
final class SinkDiskIT {
  /** The snapshots of these messages need 40 MiB, and the disk has 48. */
  private static final int MESSAGES = 30;

  private static final int MESSAGE_BYTES = 1 << 20;
  private static final String PIPELINE =
      """
      kind: Pipeline
      name: door
      spec:
        source: {mqtt: "%s", topic: in/+}
        steps: [{model: digits}]
        sinks: [{webhook: "%s", tokenSecret: hook, snapshot: true}]
      """;

  @Test
  void aWrongAddressOnASmallDiskCanBeCorrectedAndLosesNoResult() throws Exception {
    assumeTrue(
        ProgramHost.missingPrograms().isEmpty(),
        () -> "not installed: " + ProgramHost.missingPrograms());
    LocalMesh mesh = LocalMesh.create(Checkout.find(), 1);
    SmallDisk disk = moveNodeToASmallDisk(mesh);
    Path programs = Files.createDirectory(mesh.directory().resolve("programs"));
    try (Mosquitto broker = new Mosquitto(ProgramHost.loopback(programs));
        WebhookReceiver hook = new WebhookReceiver()) {
      mesh.useQuickJit();
      mesh.node(1).setEnvironment("RHIZOME_SECRET_HOOK", WebhookReceiver.TOKEN);
      mesh.startAll();
      Path digits = Checkout.find().root().resolve("deploy/models/digits.onnx");
      mesh.pushDigits(1, digits, "digits", Digits.steps());
      apply(mesh, PIPELINE.formatted(broker.url(), hook.refusingUrl()));
      broker.awaitSubscriber("in/+");
      byte[] padded =
          Arrays.copyOf(Files.readAllBytes(Checkout.find().sevenImage()), MESSAGE_BYTES);
      Path image = Files.write(programs.resolve("padded.png"), padded);
      List<String> topics = IntStream.range(0, MESSAGES).mapToObj(i -> "in/" + i).toList();
      for (String topic : topics) {
        broker.publish(topic, image);
      }

      await()
          .untilAsserted(() ->
              assertThat(sink(mesh).path("fault").asText())
                  .contains("HTTP status 400", "kept free for policy"));
      assertThat(mesh.tryToOperate(1, "status").out()).contains("sink sink of pipeline door");
      apply(mesh, PIPELINE.formatted(broker.url(), hook.url()));

      await()
          .untilAsserted(() ->
              assertThat(hook.results().stream().map(r -> r.path("topic").asText()).distinct())
                  .containsExactlyElementsOf(topics));
      await().until(() -> sink(mesh).path("fault").asText().isEmpty());
      assertThat(sink(mesh).path("dropped").asLong()).isZero();
    } finally {
      mesh.node(1).kill();
      disk.unmount();
      mesh.close();
    }
  }

  private static SmallDisk moveNodeToASmallDisk(LocalMesh mesh)
      throws IOException, InterruptedException {
    Path directory = mesh.node(1).directory();
    Path before = Files.move(directory, directory.resolveSibling("before"));
    SmallDisk disk = MountedDisk.orSkip(directory, "size=48m,mode=700", mesh);
    try (Stream<Path> files = Files.walk(before)) {
      for (Path file : files.skip(1).toList()) {
        Files.copy(
            file, directory.resolve(before.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    return disk;
  }

  private static void apply(LocalMesh mesh, String document) throws Exception {
    Path file = Files.writeString(mesh.directory().resolve("door.yaml"), document);
    mesh.operate(1, "apply", "-f", file.toString());
  }

  private static JsonNode sink(LocalMesh mesh) throws Exception {
    return mesh.operate(1, "pipeline", "status", "door", "--json")
        .json()
        .at("/pipelines/0/sinks/0");
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(300));
  }
}
