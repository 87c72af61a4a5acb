// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.pipelines.objects.ObjectWatch;
import io.rhizome.node.pipelines.objects.StillFrames;
import io.rhizome.node.pipelines.sinks.LabelChanges;
import io.rhizome.node.pipelines.sinks.SinkQueue;
import io.rhizome.node.pipelines.sources.Frame;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes the results of one run as JSON, and hands each to the sinks that want it. Blocks. */
final class ResultPublisher {
  /** A label in a video is gone after this long. In messages, it is gone with the next one. */
  static final long GONE_AFTER_MILLIS = 2_000;

  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final String pipeline;
  private final String node;
  private final PipelineSpec.Origin source;
  private final List<Feed> feeds;
  private final RecentResults recent;

  private final Observers observers;

  private record Feed(SinkQueue queue, LabelChanges changes) {}

  /**
   * The parts of a run that follow its results, apart from the queues.
   *
   * @param objects null if the sinks get results, not events
   * @param notes takes the scene after the events of each frame are on disk
   * @param alerts does not block
   */
  record Observers(
      String site,
      @Nullable ObjectWatch objects,
      Consumer<SceneNotes> notes,
      RetainedStates states,
      Consumer<PipelineSighting> alerts) {
    /** Returns observers that do nothing. */
    static Observers none() {
      return new Observers("", null, notes -> {}, new RetainedStates(List.of()), seen -> {});
    }
  }

  /** Creates a publisher that only fills the queues. */
  ResultPublisher(
      String pipeline,
      String node,
      PipelineSpec.Origin source,
      List<SinkQueue> sinks,
      RecentResults recent) {
    this(pipeline, node, source, sinks, recent, Observers.none());
  }

  ResultPublisher(
      String pipeline,
      String node,
      PipelineSpec.Origin source,
      List<SinkQueue> sinks,
      RecentResults recent,
      Observers observers) {
    this.observers = observers;
    this.pipeline = pipeline;
    this.node = node;
    this.source = source;
    this.recent = recent;
    long goneAfterMillis = source instanceof PipelineSpec.Video ? GONE_AFTER_MILLIS : 0;
    feeds = sinks.stream().map(sink -> new Feed(sink, new LabelChanges(goneAfterMillis))).toList();
  }

  /** Returns the test for frames that need not run. With objects, it learns from the results. */
  StillFrames stillFrames() {
    ObjectWatch objects = observers.objects();
    return objects == null ? new StillFrames(point -> false) : objects.stillFrames();
  }

  /**
   * Publishes a result. On return it is on disk, unless a live source's queue was full.
   *
   * @param repeated true if the result is that of an earlier frame, which looked the same
   */
  void publish(SourceInput input, StepResult result, boolean repeated) throws InterruptedException {
    ObjectNode json = result.writeTo(describe(input));
    ObjectWatch objects = observers.objects();
    Frame frame = input.frame();
    boolean isNewFind = !repeated && !result.findings().isEmpty();
    if (objects != null && frame != null) {
      if (isHealthEvent(input)) {
        recent.add(json.toString());
        for (Feed feed : feeds) {
          append(feed, input, json);
        }
      }
      for (ObjectWatch.Event event :
          objects.observe(input.id(), frame, result.findings(), repeated)) {
        publishEvent(input, event, result);
      }
      observers.notes().accept(objects.notes());
      observers.states().setState("", objects.counts());
      objects.annotate(json);
      recent.frames().add(input, json.toString(), isNewFind);
      return;
    }
    // A retained or late message is old. It must neither replace the error of a silent device nor
    // alert.
    if (!input.isOutdated()) {
      reportPresent(input, result);
    }
    boolean wanted = (result.kept() && !repeated) || isHealthEvent(input);
    if (wanted) {
      recent.add(json.toString());
    }
    if (input.hasImage()) {
      recent.frames().add(input, json.toString(), isNewFind);
    }
    for (Feed feed : feeds) {
      if (isHealthEvent(input)) {
        feed.changes().forget(input.topic());
      }
      if (feed.queue().spec().changes()) {
        publishChange(feed, input, result, json);
      } else if (wanted) {
        append(feed, input, json);
      }
    }
  }

  private void reportPresent(SourceInput input, StepResult result) {
    observers.states().onResult(input, result);
    for (String label : result.labels()) {
      observers
          .alerts()
          .accept(
              new PipelineSighting(
                  pipeline,
                  observers.site(),
                  PipelineSighting.Type.FOUND,
                  input.topic(),
                  "",
                  label));
    }
  }

  /** Clears what brokers retain of a device that is gone for good. */
  void removeDevice(String topic) {
    observers.states().removeDevice(topic);
  }

  private void publishEvent(SourceInput input, ObjectWatch.Event event, StepResult result)
      throws InterruptedException {
    ObjectNode json = result.writeModelsTo(describe(input).setAll(event.fields()));
    if (result.truncated()) {
      json.put("truncated", true);
    }
    byte[] snapshot = event.snapshot();
    recent.add(json.toString());
    observers.alerts().accept(event.sighting());
    if (snapshot != null) {
      observers.states().setSnapshot("", snapshot);
    }
    for (Feed feed : feeds) {
      append(feed, input, json, feed.queue().spec().snapshot() ? snapshot : null);
    }
  }

  private void publishChange(Feed feed, SourceInput input, StepResult result, ObjectNode json)
      throws InterruptedException {
    LabelChanges.Change change =
        feed.changes().observe(input.topic(), result.labels(), input.timeMillis()).orElse(null);
    if (change == null) {
      return;
    }
    ObjectNode changed = json.deepCopy();
    change.appeared().forEach(changed.putArray("appeared")::add);
    change.gone().forEach(changed.putArray("gone")::add);
    change.present().forEach(changed.putArray("present")::add);
    if (append(feed, input, changed)) {
      feed.changes().reported(input.topic(), change);
    }
  }

  /**
   * Publishes the error of an input. A change of a device's health reaches all sinks. Other errors
   * of a live source reach none: the next frame follows.
   */
  void publishError(SourceInput input, ServingError error) throws InterruptedException {
    ObjectNode json = describe(input).put("error", error.message());
    recent.add(json.toString());
    if (isHealthEvent(input) && !input.topic().isEmpty()) {
      observers.states().onError(input.topic(), error.message());
    }
    for (Feed feed : feeds) {
      if (isHealthEvent(input) || (!source.isLive() && !feed.queue().spec().changes())) {
        append(feed, input, json);
      }
    }
  }

  private static boolean isHealthEvent(SourceInput input) {
    return input.marks().has(HealthEvents.EVENT);
  }

  private ObjectNode describe(SourceInput input) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("id", input.id()).put("pipeline", pipeline).put("node", node);
    if (source instanceof PipelineSpec.Video && !source.isLive()) {
      return json.put("positionMillis", input.timeMillis());
    }
    json.put("time", Instant.ofEpochMilli(input.timeMillis()).toString());
    if (!input.topic().isEmpty()) {
      json.put("topic", input.topic());
    }
    return json.setAll(input.marks());
  }

  private boolean append(Feed feed, SourceInput input, ObjectNode json)
      throws InterruptedException {
    boolean withImage = feed.queue().spec().snapshot() && input.hasImage();
    return append(feed, input, json, withImage ? input.image().orElseThrow().toByteArray() : null);
  }

  private boolean append(Feed feed, SourceInput input, ObjectNode json, byte @Nullable [] snapshot)
      throws InterruptedException {
    byte[] bytes = encode(snapshot == null ? json : json.deepCopy().put("snapshot", snapshot));
    if (!feed.queue().canHold(bytes)) {
      // The input is acknowledged next, so the sink must hear of it.
      String error =
          "the result has %d bytes, more than the queue of sink '%s' holds; raise its queueMb"
              .formatted(bytes.length, feed.queue().spec().name());
      bytes = encode(json.deepCopy().put("error", error));
      if (!feed.queue().canHold(bytes)) {
        bytes = encode(describe(input).put("error", error));
      }
    }
    return feed.queue().append(bytes, !source.isLive());
  }

  /** Writes the bytes directly, because a text would copy a large snapshot several times more. */
  private static byte[] encode(ObjectNode json) {
    try {
      return JSON.writeValueAsBytes(json);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
