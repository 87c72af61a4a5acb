// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.pipelines.sinks.SinkQueues;
import io.rhizome.node.pipelines.sinks.TestOutlets;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.steps.Finding;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResultPublisherTest {
  /** The sink's secret is absent, so the sink connects to nothing and keeps its results. */
  private static final String SPEC =
      """
      steps: [{model: m}]
      source: {mqtt: 'mqtt://127.0.0.1', topic: t}
      sinks: [{webhook: 'http://127.0.0.1/', tokenSecret: absent, queueMb: 1}]
      """;

  @Test
  void aRetainedMessageHasAResultButSaysNothingOfThePresent() throws Exception {
    PipelineSpec spec = PipelineSpec.read("p", new YAMLMapper().readTree(SPEC));
    JsonNodeFactory json = JsonNodeFactory.instance;
    StepResult hot =
        new StepResult(
            true,
            List.of(new Finding("hot", 1, "m", json.objectNode(), List.of())),
            json.objectNode(),
            StepResult.Escalated.NONE,
            "",
            0,
            false,
            List.of("m:1"),
            ModelInferResponse.getDefaultInstance());
    List<PipelineSighting> alerts = new ArrayList<>();
    RecentResults recent = new RecentResults(NodeRuntime.system(), new FrameStore(0));
    ResultPublisher publisher =
        new ResultPublisher(
            "p",
            "node",
            Objects.requireNonNull(spec.source()),
            List.of(),
            recent,
            new ResultPublisher.Observers(
                "", null, notes -> {}, new RetainedStates(List.of()), alerts::add));
    SourceInput message = new SourceInput("first", "t", ByteString.EMPTY, 0, 0, () -> {});

    publisher.publish(message.withMark("retained", json.booleanNode(true)), hot, false);
    assertThat(recent.after("").getResults(0)).contains("\"retained\":true");
    assertThat(alerts).isEmpty();

    publisher.publish(message, hot, false);
    assertThat(alerts).hasSize(1);
  }

  @Test
  void aResultThatExceedsTheQueueReachesTheSinkAsAnError(@TempDir Path dir) throws Exception {
    PipelineSpec spec = PipelineSpec.read("p", new YAMLMapper().readTree(SPEC));
    StepResult huge =
        new StepResult(
            true,
            List.of(),
            JsonNodeFactory.instance.objectNode().put("y", "x".repeat(1 << 20)),
            StepResult.Escalated.NONE,
            "",
            0,
            false,
            List.of("m:1"),
            ModelInferResponse.getDefaultInstance());

    try (SinkQueues sinks =
        new SinkQueues(
            spec, dir, TestOutlets.with(new NodeSecrets(dir, Map.of(), DiskSeal.NONE)))) {
      new ResultPublisher(
              "p",
              "node",
              Objects.requireNonNull(spec.source()),
              sinks.openAll(),
              new RecentResults(NodeRuntime.system(), new FrameStore(0)))
          .publish(new SourceInput("first", "t", ByteString.EMPTY, 0, 0, () -> {}), huge, false);
    }

    DiskQueue queue = DiskQueue.open(dir.resolve("sink"), 1 << 20, DiskQueue.WhenFull.REFUSE);
    assertThat(new String(queue.peek(1, 1).get(0).content(), UTF_8))
        .contains("\"id\":\"first\"", "raise its queueMb");
  }
}
