// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.ThisNode;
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
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.serving.ingress.RequestHints;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Connects the parts of a pipeline to this node. */
public final class RunFactory {
  /** The inputs of all sources get one part in this many of the heap. */
  private static final int HEAP_PARTS = 8;

  /** The frames that people can look at get one part in this many of the heap. */
  private static final int FRAME_HEAP_PARTS = 16;

  final PreviousQueues previousQueues;
  final FrameStore frames = new FrameStore(Runtime.getRuntime().maxMemory() / FRAME_HEAP_PARTS);

  private final ThisNode self;
  private final Duration timeout;
  private final Path directory;
  private final StateDirectory state;
  private final PolicyEnrolledMembers enrolled;
  private final EventSink events;
  private final Outlets outlets;
  private final InputMemory memory;
  private final PipelineSites sites;
  private final IngressCalls.Dependencies calls;

  private final LocalPipelines pipelines;
  private final Consumer<PipelineSighting> alerts;

  /**
   * Creates the factory.
   *
   * @param timeout the time limit of the steps of one input
   * @param directory the node's directory
   * @param alerts receives what the pipelines see; must not block
   */
  public RunFactory(
      ThisNode self,
      LocalPipelines pipelines,
      PipelineSites sites,
      IngressCalls.Dependencies calls,
      Duration timeout,
      Outlets outlets,
      Path directory,
      StateDirectory state,
      PolicyEnrolledMembers enrolled,
      EventSink events,
      Consumer<PipelineSighting> alerts) {
    this.self = self;
    this.timeout = timeout;
    this.directory = directory;
    this.state = state;
    this.enrolled = enrolled;
    this.events = events;
    this.pipelines = pipelines;
    this.sites = sites;
    this.calls = calls;
    this.outlets = outlets;
    this.alerts = alerts;
    previousQueues =
        new PreviousQueues(
            () ->
                pipelines.all().values().stream().flatMap(one -> one.messages().stream()).toList(),
            pipelines::hasOpenedMessages,
            calls.runtime()::nanos);
    memory = new InputMemory(Runtime.getRuntime().maxMemory() / HEAP_PARTS, calls.maxBytes());
  }

  NodeRuntime runtime() {
    return calls.runtime();
  }

  PipelineSites sites() {
    return sites;
  }

  NodeId self() {
    return self.id();
  }

  String nodeName() {
    return self.name();
  }

  /** The directory with a directory of queues for each pipeline. */
  Path queueDirectory() {
    return directory.resolve("pipelines");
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
                .checkDataLocation(spec, pipelines.all(), self.id())
                .map(rule -> "policy keeps its data off this node's disk: " + rule)
                .or(previousQueues::denialReason),
        formerOwners::areAwaited,
        order,
        runtime()::nanos,
        runtime().wallMillis());
  }

  PinKeeper pin(PipelineSpec spec) {
    return new PinKeeper(state.in("camera-pins"), spec.name(), calls.blocking());
  }

  MessageIdKeeper messageIds(PipelineSpec spec, long nowNanos) {
    return new MessageIdKeeper(
        state.in("message-ids"), spec.name(), calls.blocking(), nowNanos, runtime());
  }

  /** Returns null if the pipeline has no source. */
  @Nullable DeviceKeeper devices(PipelineSpec spec, @Nullable DeviceKeeper previous) {
    PipelineSpec.Origin source = spec.source();
    return source == null
        ? null
        : new DeviceKeeper(state.in("devices"), spec.name(), source, previous, calls.blocking());
  }

  /** Returns null unless the pipeline reads a broker. */
  @Nullable SessionKeeper session(PipelineSpec spec, @Nullable SessionKeeper previous) {
    if (!(spec.source() instanceof PipelineSpec.Subscription topic)) {
      return null;
    }
    String session = topic.broker().url() + " " + MqttSource.clientIdOf(identityOf(spec), topic);
    SessionWatch watch =
        new SessionWatch(
            spec.name(), spec.site(), session, events, runtime()::nanos, runtime()::wallMillis);
    return new SessionKeeper(
        state.in("broker-sessions"), spec.name(), watch, previous, calls.blocking());
  }

  SceneKeeper scene(PipelineSpec spec, long nowNanos) {
    return new SceneKeeper(state.in("scenes"), spec.name(), calls.blocking(), nowNanos);
  }

  /**
   * Starts to publish the retained states. A file that plays once always begins with no objects.
   */
  ResultPublisher.Observers observers(PipelineSpec spec, SceneKeeper scene) {
    boolean live = Objects.requireNonNull(spec.source()).isLive();
    if (!live || spec.objects() == null) {
      scene.setNotes(SceneNotes.newBuilder().setPlayedFile(scene.notes().getPlayedFile()).build());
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
    return enrolled.current().mesh().orElse("") + "/" + spec.name();
  }

  InputSource source(
      PipelineSpec spec, PipelineSpec.Subscription topic, MqttSource.Session session) {
    return new MqttSource(identityOf(spec), topic, outlets.brokers(), session, memory, runtime());
  }

  InputSource source(MessageQueues queues) {
    return new QueueSource(queues, memory, runtime());
  }

  InputSource source(PipelineSpec spec, PipelineSpec.Video video, CameraPins pins) {
    Path videos = directory.resolve("videos").toAbsolutePath();
    return new VideoSource(
        identityOf(spec), video, videos, outlets.secrets(), pins, memory, runtime());
  }

  /** Starts the steps of an input, as requests of the pipeline's tenant from this node's region. */
  CompletableFuture<StepResult> startSteps(PipelineSpec spec, SourceInput input) {
    String region = enrolled.current().labels(self.id()).getOrDefault("region", "");
    Sender.Step sender =
        new Sender.Step(
            new Caller(spec.tenant(), region, null),
            new RequestHints(spec.priority(), ""),
            "",
            spec.name(),
            null,
            "");
    String refusal = sites.checkRun(spec, sender).orElse(null);
    if (refusal != null) {
      return CompletableFuture.failedFuture(new RefusedException(ErrorCode.FORBIDDEN, refusal));
    }
    long deadlineNanos = runtime().nanos() + timeout.toNanos();
    IngressCalls ingress = new IngressCalls(calls, sender, deadlineNanos);
    List<String> fields =
        spec.source() instanceof PipelineSpec.Subscription topic ? topic.fields() : List.of();
    Frame frame = input.frame();
    StepInput whole =
        frame == null
            ? new StepInput.Payload(input.content(), fields)
            : new StepInput.Picture(frame.image(), spec.name());
    CompletableFuture<StepResult> result = StepRun.start(spec.steps(), whole, ingress);
    var _ =
        result.whenComplete((done, failure) -> {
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
        result -> stats.onResult(result, runtime().nanos()));
  }

  void recordStart(PipelineSpec spec) {
    events.record(
        "pipeline-started",
        spec.name(),
        spec.site(),
        "Pipeline %s reads its source at node %s.".formatted(spec.name(), nodeName()));
  }
}
