// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.events.Sighting;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.pipelines.mqtt.Brokers;
import io.rhizome.node.pipelines.mqtt.SessionWatch;
import io.rhizome.node.pipelines.objects.ObjectWatch;
import io.rhizome.node.pipelines.previous.PreviousQueues;
import io.rhizome.node.pipelines.sinks.Outlets;
import io.rhizome.node.pipelines.sinks.SinkQueues;
import io.rhizome.node.pipelines.sinks.StatePublisher;
import io.rhizome.node.pipelines.sources.CameraPins;
import io.rhizome.node.pipelines.sources.Frame;
import io.rhizome.node.pipelines.sources.InputMemory;
import io.rhizome.node.pipelines.sources.InputSource;
import io.rhizome.node.pipelines.sources.MessageOrder;
import io.rhizome.node.pipelines.sources.MessageQueues;
import io.rhizome.node.pipelines.sources.MqttSource;
import io.rhizome.node.pipelines.sources.QueueSource;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.sources.VideoSource;
import io.rhizome.node.pipelines.steps.CalledPipeline;
import io.rhizome.node.pipelines.steps.IngressCalls;
import io.rhizome.node.pipelines.steps.StepInput;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.pipelines.steps.StepRun;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.serving.ingress.RequestHints;
import io.rhizome.node.serving.ingress.Sender;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Connects the parts of a pipeline to this node. */
final class RunFactory {
  /** The inputs of all sources get one part in this many of the heap. */
  private static final int HEAP_PARTS = 8;

  final PreviousQueues previousQueues;

  private final PipelinesContext node;
  private final Outlets outlets;
  private final InputMemory memory;
  private final PipelineSites sites;
  private final IngressCalls.Dependencies calls;

  private final Supplier<Map<String, LocalPipeline>> pipelines;
  private final Consumer<Sighting> alerts;

  RunFactory(
      PipelinesContext node,
      Supplier<Map<String, LocalPipeline>> pipelines,
      BooleanSupplier messagesOpen,
      Consumer<Sighting> alerts) {
    this.pipelines = pipelines;
    this.alerts = alerts;
    this.node = node;
    previousQueues =
        new PreviousQueues(
            () ->
                pipelines.get().values().stream().flatMap(one -> one.messages().stream()).toList(),
            messagesOpen,
            node.runtime()::nanos);
    Brokers brokers = node.shutdown().add(new Brokers(node.secrets(), node.runtime()));
    outlets = new Outlets(nodeName(), brokers, node.outbound(), node.secrets(), node.runtime());
    memory =
        new InputMemory(
            Runtime.getRuntime().maxMemory() / HEAP_PARTS, node.config().request().maxBytes());
    sites = new PipelineSites(node.membership(), node.routing(), node.names());
    calls =
        new IngressCalls.Dependencies(
            node.ingress(),
            node.serving().inFlightBytes(),
            node.blocking(),
            node.config().request().maxBytes(),
            node.runtime());
  }

  NodeRuntime runtime() {
    return node.runtime();
  }

  PipelineSites sites() {
    return sites;
  }

  NodeId self() {
    return node.id();
  }

  String nodeName() {
    return node.advertisement().labels().getOrDefault("name", node.id().shortName());
  }

  /** The directory with a directory of queues for each pipeline. */
  Path queueDirectory() {
    return node.statePath("pipelines");
  }

  SinkQueues sinks(PipelineSpec spec) {
    return new SinkQueues(spec, queueDirectory().resolve(spec.name()), outlets);
  }

  /** Opens the queues of a pipeline's messages. Blocks. */
  MessageQueues messages(PipelineSpec spec, FormerOwners formerOwners, MessageOrder order)
      throws IOException {
    return new MessageQueues(
        queueDirectory().resolve(spec.name()),
        spec.sinks().size(),
        MessageQueues.MAX_BYTES,
        () ->
            sites
                .checkDataLocation(spec, pipelines.get(), node.id())
                .map(rule -> "policy keeps its data off this node's disk: " + rule)
                .or(previousQueues::denialReason),
        formerOwners::areAwaited,
        order,
        runtime()::nanos,
        runtime().wallMillis());
  }

  PinKeeper pin(PipelineSpec spec) {
    return new PinKeeper(node.state().in("camera-pins"), spec.name(), node.blocking());
  }

  MessageIdKeeper messageIds(PipelineSpec spec, long nowNanos) {
    return new MessageIdKeeper(
        node.state().in("message-ids"), spec.name(), node.blocking(), nowNanos, node.runtime());
  }

  /** Returns null if the pipeline has no source. */
  @Nullable DeviceKeeper devices(PipelineSpec spec, @Nullable DeviceKeeper previous) {
    PipelineSpec.Origin source = spec.source();
    return source == null
        ? null
        : new DeviceKeeper(
            node.state().in("devices"), spec.name(), source, previous, node.blocking());
  }

  /** Returns null unless the pipeline reads a broker. */
  @Nullable SessionKeeper session(PipelineSpec spec, @Nullable SessionKeeper previous) {
    if (!(spec.source() instanceof PipelineSpec.Subscription topic)) {
      return null;
    }
    String session = topic.broker().url() + " " + MqttSource.clientIdOf(identityOf(spec), topic);
    SessionWatch watch =
        new SessionWatch(
            spec.name(),
            spec.site(),
            session,
            node.events(),
            runtime()::nanos,
            runtime()::wallMillis);
    return new SessionKeeper(
        node.state().in("broker-sessions"), spec.name(), watch, previous, node.blocking());
  }

  SceneKeeper scene(PipelineSpec spec, long nowNanos) {
    return new SceneKeeper(node.state().in("scenes"), spec.name(), node.blocking(), nowNanos);
  }

  /**
   * Starts to publish the retained states. A file that plays once always begins with no objects.
   */
  ResultPublisher.Observers observers(PipelineSpec spec, SceneKeeper scene) {
    boolean live = Objects.requireNonNull(spec.source()).isLive();
    if (!live || spec.objects() == null) {
      scene.setNotes(SceneNotes.getDefaultInstance());
    }
    return new ResultPublisher.Observers(
        spec.site(),
        spec.objects() == null ? null : new ObjectWatch(spec, scene.notes()),
        live ? scene::setNotes : notes -> {},
        new RetainedStates(
            spec.sinks().stream()
                .filter(PipelineSpec.Sink::retain)
                .map(sink -> new StatePublisher(identityOf(spec), spec, sink, outlets))
                .toList()),
        alerts);
  }

  /** Names a pipeline among those of all meshes. */
  private String identityOf(PipelineSpec spec) {
    return node.enrolled().current().mesh().orElse("") + "/" + spec.name();
  }

  InputSource source(
      PipelineSpec spec, PipelineSpec.Subscription topic, MqttSource.Session session) {
    return new MqttSource(identityOf(spec), topic, outlets.brokers(), session, memory, runtime());
  }

  InputSource source(MessageQueues queues) {
    return new QueueSource(queues, memory, runtime());
  }

  InputSource source(PipelineSpec spec, PipelineSpec.Video video, CameraPins pins) {
    Path videos = node.statePath("videos").toAbsolutePath();
    return new VideoSource(
        identityOf(spec), video, videos, node.secrets(), pins, memory, runtime());
  }

  /** Starts the steps of an input, as requests of the pipeline's tenant from this node's region. */
  CompletableFuture<StepResult> startSteps(PipelineSpec spec, SourceInput input) {
    String region = node.enrolled().current().labels(node.id()).getOrDefault("region", "");
    Sender.Step sender =
        new Sender.Step(
            new Caller(spec.tenant(), region, null),
            new RequestHints(spec.priority(), ""),
            "",
            spec.name(),
            null);
    String refusal = sites.checkRun(spec, sender).orElse(null);
    if (refusal != null) {
      return CompletableFuture.failedFuture(new RefusedException(ErrorCode.FORBIDDEN, refusal));
    }
    long deadlineNanos =
        node.runtime().nanos() + node.config().request().defaultTimeout().toNanos();
    IngressCalls ingress = new IngressCalls(calls, sender, deadlineNanos);
    List<String> fields =
        spec.source() instanceof PipelineSpec.Subscription topic ? topic.fields() : List.of();
    Frame frame = input.frame();
    StepInput whole =
        frame == null
            ? new StepInput.Payload(input.content(), fields)
            : new StepInput.Picture(frame.image(), spec.name());
    CompletableFuture<StepResult> result = StepRun.start(spec.steps(), whole, ingress);
    var unused =
        result.whenComplete(
            (done, failure) -> {
              if (failure instanceof CancellationException) {
                ingress.cancel();
              }
            });
    return result;
  }

  CalledPipeline called(PipelineSpec spec, PipelineStats stats) {
    return new CalledPipeline(
        spec,
        calls,
        steps -> sites.checkRun(spec, steps),
        result -> stats.onResult(result, node.runtime().nanos()));
  }

  void recordStart(PipelineSpec spec) {
    node.events()
        .record(
            "pipeline-started",
            spec.name(),
            spec.site(),
            "Pipeline %s reads its source at node %s.".formatted(spec.name(), nodeName()));
  }
}
