// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PipelineClaims.Claim;
import io.rhizome.mesh.v1.PipelineDevices;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.mesh.v1.SessionNotes;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.pipelines.Ownership.Health;
import io.rhizome.node.pipelines.objects.ObjectWatch;
import io.rhizome.node.pipelines.sinks.SinkQueue;
import io.rhizome.node.pipelines.sinks.SinkQueues;
import io.rhizome.node.pipelines.sources.InputSource;
import io.rhizome.node.pipelines.sources.MessageQueues;
import io.rhizome.node.pipelines.sources.MqttSource;
import io.rhizome.node.pipelines.steps.StepRun;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.v1.PipelineInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in one version of a pipeline: it runs the pipeline while it is the owner, and
 * delivers its queued results at all times. The driver's thread changes it; any thread may read it.
 */
final class LocalPipeline implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LocalPipeline.class);

  /** A pipeline is behind if it drops more than this share of its inputs, or lags this long. */
  private static final double MAX_DROPPED_SHARE = 0.25;

  private static final long MAX_LAG_SECONDS = 30;

  /** While an input takes longer, the messages behind it are unheard, so no silence counts. */
  private static final long MAX_LISTENING_LAG_MILLIS = 5_000;

  /** A longer round means that the node itself stood still. */
  private static final long MAX_ROUND_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The wait for the last results of a changed pipeline. It is well below the owner's lease. */
  private static final long FINISH_NANOS = TimeUnit.SECONDS.toNanos(1);

  final PipelineSpec spec;
  final PipelineStats stats;
  final MessageIdKeeper messageIds;
  final SceneKeeper scene;
  final PinKeeper pin;
  final FormerOwners formerOwners;

  /** Null if the pipeline has no source. */
  final @Nullable DeviceKeeper devices;

  /** Null unless the pipeline reads a broker. */
  final @Nullable SessionKeeper session;

  private final Ownership ownership;
  private final RunFactory factory;
  private final SinkQueues sinks;
  private volatile @Nullable Running running;

  /** Null unless this node runs queued messages that the owner cannot take. */
  private @Nullable Running stranded;

  /** Null unless the pipeline reads a broker, and while its queues cannot be opened. */
  private volatile @Nullable MessageQueues messages;

  /** The last time at which no message waited here for another owner. */
  private long unstrandedNanos;

  /** The reason why the queued messages do not move to the owner; empty if none is known. */
  private volatile String moveObstacle = "";

  /** The latest failure of the source here. It lasts until the source works at any node. */
  private volatile String sourceFault = "";

  private volatile String sourceRemedy = "";
  private long roundNanos;
  private volatile boolean withoutNode;
  private volatile boolean queuesUnread;

  /** The results that each sink has taken, by its name. */
  private final Map<String, Sent> sent = new ConcurrentHashMap<>();

  private record Sent(long total, long inLastRound) {}

  private record Running(
      SourceReader reader,
      PipelineRun run,
      RecentResults recent,
      ResultPublisher.Observers observers) {
    void close() {
      run.close();
      reader.close();
      recent.frames().close();
      observers.states().close();
    }
  }

  /**
   * Opens the queues of earlier runs.
   *
   * @param previous the closed earlier version, whose ownership and counts go on; null if none
   */
  LocalPipeline(
      PipelineSpec spec, @Nullable LocalPipeline previous, RunFactory factory, long nowNanos) {
    this.spec = spec;
    this.factory = factory;
    if (previous != null && previous.spec.site().equals(spec.site()) && spec.source() != null) {
      ownership = previous.ownership;
      formerOwners = previous.formerOwners;
    } else {
      ownership = new Ownership(factory.self(), spec.name(), nowNanos);
      formerOwners = new FormerOwners();
    }
    stats = previous == null ? new PipelineStats(nowNanos) : previous.stats;
    messageIds = previous == null ? factory.messageIds(spec, nowNanos) : previous.messageIds;
    devices = factory.devices(spec, previous == null ? null : previous.devices);
    session = factory.session(spec, previous == null ? null : previous.session);
    roundNanos = nowNanos;
    scene = previous == null ? factory.scene(spec, nowNanos) : previous.scene;
    if (previous != null) {
      // A changed document plays its file again.
      scene.setPlayedFile("");
    }
    pin = previous == null ? factory.pin(spec) : previous.pin;
    unstrandedNanos = nowNanos;
    sinks = factory.sinks(spec);
    try {
      messages = session == null ? null : factory.messages(spec, formerOwners, session.order);
      sinks.recover();
    } catch (IOException e) {
      queuesUnread = true;
      setSourceFault(describeQueueFailure(e));
    }
  }

  /** Starts or stops the pipeline, and returns the claim to send to the other candidates. */
  Optional<Claim> onRound(long nowNanos, List<NodeId> candidates) {
    stats.onRound(nowNanos);
    reopenMessages();
    for (SinkQueue queue : sinks.list()) {
      long total = queue.info().getSent();
      sent.merge(
          queue.spec().name(),
          new Sent(total, total),
          (before, now) -> new Sent(total, total - before.total()));
    }
    Running now = running;
    if (now != null && !now.run().isAlive()) {
      stop();
      now = null;
    }
    boolean staysOwner = ownership.isOwner() && candidates.contains(factory.self());
    Health health = now == null ? Health.CONNECTING : now.reader().health();
    if (now != null && now.reader().hasFailed()) {
      setSourceFault(now.reader().fault());
      sourceRemedy = now.reader().remedy();
    } else if (now == null && staysOwner && !start()) {
      health = Health.FAILED;
    }
    // Messages that wait for a former owner's are unheard too.
    if (now != null
        && health == Health.FLOWING
        && stuckMillis() < MAX_LISTENING_LAG_MILLIS
        && !formerOwners.areAwaited()) {
      now.run().onListened(Math.min(MAX_ROUND_NANOS, nowNanos - roundNanos));
    }
    roundNanos = nowNanos;
    if (now != null && now.reader().hasEnded() && now.run().isIdle()) {
      scene.setPlayedFile(now.reader().fileId());
    }
    if (now != null) {
      // A sensor's errors are in its own state. A camera's leave its state stale.
      boolean blind = spec.source() instanceof PipelineSpec.Video && !stats.stepFault().isEmpty();
      now.observers()
          .states()
          .setOnline(health == Health.FLOWING && !now.reader().hasFailed() && !blind);
    }
    boolean wasFlowing = ownership.isFlowing();
    Optional<Claim> claim = ownership.onRound(nowNanos, candidates, health);
    if (health == Health.FLOWING && !wasFlowing) {
      log.info("pipeline {} runs here", spec.name());
      factory.recordStart(spec);
    }
    follow();
    if (ownership.isOwner()) {
      if (!staysOwner && spec.readsBroker()) {
        List<NodeId> others = new ArrayList<>(factory.sites().possibleOwners(spec));
        others.remove(factory.self());
        formerOwners.onTakeover(nowNanos, others);
      }
      formerOwners.onRound(nowNanos, ownership.isFlowing(), factory.sites()::isUsable);
      if (running == null) {
        start();
      }
    }
    return claim;
  }

  /** Notes whether this node is at the pipeline's site, and no node there may run it. */
  void setWithoutNode(boolean none) {
    withoutNode = none;
  }

  void onClaim(long nowNanos, NodeId from, Claim claim) {
    ownership.onClaim(nowNanos, from, claim);
    follow();
  }

  /** Takes the devices that the owner knows, unless this node runs the pipeline itself. */
  void onDevices(PipelineDevices notes) {
    if (devices != null && running == null) {
      devices.health.adopt(notes);
    }
  }

  void onSession(SessionNotes notes) {
    if (session != null) {
      session.adopt(notes);
    }
  }

  /** Takes the scene of another node, unless this one is the owner. */
  void onScene(SceneNotes notes) {
    if (running == null) {
      scene.setNotes(notes);
    }
  }

  /** Returns the queues of a pipeline that reads a broker, and opens them if that had failed. */
  MessageQueues openMessages() throws IOException {
    MessageQueues open = messages;
    if (open == null) {
      open = factory.messages(spec, formerOwners, Objects.requireNonNull(session).order);
      messages = open;
    }
    return open;
  }

  /** Lets the messages of a node that is not the owner move, once its disk works again. */
  private void reopenMessages() {
    if (hasUnopenedMessages()) {
      try {
        var _ = openMessages();
      } catch (IOException e) {
        log.debug("the queues of pipeline {} still cannot be opened", spec.name(), e);
      }
    }
  }

  /** True while the disk may have messages that {@link #messages} does not show. */
  boolean hasUnopenedMessages() {
    return spec.readsBroker() && messages == null;
  }

  /** Empty unless the queues of messages are open. */
  Optional<MessageQueues> messages() {
    return Optional.ofNullable(messages);
  }

  long queuedMessages() {
    MessageQueues open = messages;
    return open == null ? 0 : open.size();
  }

  /** True while this node has messages that it does not run itself. */
  boolean hasStrandedMessages() {
    return !ownership.isOwner() && queuedMessages() > 0;
  }

  /** True while this node has queued messages, or may still queue some. */
  boolean mayHaveMessages() {
    return spec.readsBroker() && (ownership.isOwner() || queuedMessages() > 0);
  }

  /** Returns for how long this node has had stranded messages. Call it each round. */
  long strandedNanos(long nowNanos) {
    if (!hasStrandedMessages()) {
      unstrandedNanos = nowNanos;
      moveObstacle = "";
    }
    return nowNanos - unstrandedNanos;
  }

  /** Runs the stranded messages here, beside the owner, which alone keeps the retained states. */
  void runStranded() {
    if (stranded != null && stranded.run().isAlive()) {
      return;
    }
    stopStranded();
    try {
      List<SinkQueue> queues = sinks.openAll();
      stranded = run(factory.source(openMessages()), queues, ResultPublisher.Observers.none());
      moveObstacle = "";
    } catch (IOException e) {
      moveObstacle = describeQueueFailure(e);
    }
  }

  void stopStranded() {
    if (stranded != null) {
      stranded.close();
      stranded = null;
      stats.onStopped();
    }
  }

  Optional<NodeId> flowingPeer(long nowNanos) {
    return ownership.flowingPeer(nowNanos);
  }

  String moveObstacle() {
    return moveObstacle;
  }

  void setMoveObstacle(String reason) {
    moveObstacle = reason;
  }

  /**
   * Passes news of a former owner on, if this node is the owner. If a wait begins while the steps
   * are stuck on newer messages, the run begins again, so that those wait too.
   */
  void tellOwner(Consumer<FormerOwners> news) {
    if (ownership.isOwner() && spec.readsBroker()) {
      boolean waited = formerOwners.areAwaited();
      news.accept(formerOwners);
      if (!waited && formerOwners.areAwaited() && !stats.stepFault().isEmpty()) {
        stop();
      }
    }
  }

  Optional<Claim> release(long nowNanos) {
    stop();
    formerOwners.clear();
    return ownership.release(nowNanos);
  }

  /** Only a round starts a run, because a changed document may no longer select this node. */
  private void follow() {
    if (ownership.isFlowing()) {
      sourceFault = "";
    }
    if (!ownership.isOwner()) {
      stop();
      formerOwners.clear();
    }
  }

  /** Returns false if the queues cannot be opened. */
  private boolean start() {
    stopStranded();
    try {
      List<SinkQueue> queues = sinks.openAll();
      running = run(createSource(), queues, factory.observers(spec, scene));
      return true;
    } catch (IOException e) {
      setSourceFault(describeQueueFailure(e));
      return false;
    }
  }

  private Running run(
      InputSource source, List<SinkQueue> queues, ResultPublisher.Observers observers) {
    RecentResults recent = new RecentResults(factory.runtime(), factory.frames);
    ResultPublisher publisher =
        new ResultPublisher(
            spec.name(),
            factory.nodeName(),
            Objects.requireNonNull(spec.source()),
            queues,
            recent,
            observers);
    PipelineRun run =
        new PipelineRun(
            spec,
            input -> factory.startSteps(spec, input),
            publisher,
            Objects.requireNonNull(devices).health,
            stats,
            factory.runtime());
    return new Running(
        new SourceReader(
            spec.name(), source, scene.notes().getPlayedFile(), run, stats, factory.runtime()),
        run,
        recent,
        observers);
  }

  private InputSource createSource() throws IOException {
    if (spec.source() instanceof PipelineSpec.Subscription topic) {
      SessionKeeper keeper = Objects.requireNonNull(session);
      return factory.source(
          spec, topic, new MqttSource.Session(messageIds.ids, keeper.watch, openMessages()));
    }
    return factory.source(spec, (PipelineSpec.Video) Objects.requireNonNull(spec.source()), pin);
  }

  private static String describeQueueFailure(IOException failure) {
    return "its queues cannot be opened: " + failure;
  }

  private void setSourceFault(String fault) {
    if (sourceFault.isEmpty()) {
      log.warn("pipeline {}: {}", spec.name(), fault);
    }
    sourceFault = fault;
  }

  private void stop() {
    Running now = running;
    if (now != null) {
      running = null;
      now.close();
      scene.save();
      stats.onStopped();
    }
  }

  /** The open queues. */
  List<SinkQueue> queues() {
    return sinks.list();
  }

  /** False if queues on the disk could not be opened, so that their results are not counted. */
  boolean hasReadQueues() {
    return !queuesUnread
        || (sinks.list().size() == spec.sinks().size() && spec.readsBroker() == (messages != null));
  }

  /** True if a queue has only the results that its sink will take within a round. */
  boolean isFlowing(SinkQueue queue) {
    Sent recent = sent.get(queue.spec().name());
    return recent != null
        && queue.size() <= recent.inLastRound()
        && queue.info().getFault().isEmpty();
  }

  /**
   * Stops the source, and gives the sinks that work a moment for their last results.
   *
   * @param next the pipeline's next version; null if it was deleted
   */
  void finishDeliveries(@Nullable PipelineSpec next) {
    Optional.ofNullable(running).ifPresent(now -> now.observers().states().removeTopics(next));
    stop();
    stopStranded();
    long began = factory.runtime().nanos();
    while (sinks.list().stream().anyMatch(queue -> queue.size() > 0 && isFlowing(queue))
        && factory.runtime().nanos() - began < FINISH_NANOS) {
      LockSupport.parkNanos(FINISH_NANOS / 100);
    }
  }

  /** Returns a sink's queue, and opens it if this node has never run the pipeline. */
  Optional<SinkQueue> openQueue(String sink) throws IOException {
    return sinks.openAll().stream().filter(queue -> queue.spec().name().equals(sink)).findFirst();
  }

  /** The latest results; empty unless this node is the owner. */
  Optional<RecentResults> recent() {
    return Optional.ofNullable(running).map(Running::recent);
  }

  /** Describes this node's part. The owner and the state are empty unless it runs the pipeline. */
  PipelineInfo info() {
    PipelineInfo.Builder info = stats.info().setName(spec.name());
    String node = factory.nodeName();
    MessageQueues open = messages;
    if (open != null) {
      String dropped = PipelineStats.Outcome.DROPPED.text();
      info.setQueuedMessages(open.size())
          .putInputs(dropped, info.getInputsOrDefault(dropped, 0) + open.damaged());
    }
    Running now = running;
    if (now != null) {
      info.setOwner(node)
          .setState(state(now.reader()))
          .setLagMillis(Math.max(info.getLagMillis(), stuckMillis()));
    }
    ownProblems().forEach(problem -> info.addFaults(node + ": " + problem.text()));
    stateProblems().forEach(problem -> info.addFaults(node + ": " + problem.text()));
    sinks.list().forEach(sink -> info.addSinks(sink.info().setNode(node)));
    return info.build();
  }

  private String state(SourceReader reader) {
    if (reader.hasFailed() || !stats.stepFault().isEmpty()) {
      return "failing";
    }
    if (reader.hasEnded() && stuckMillis() == 0) {
      return "ended";
    }
    return reader.health() == Health.FLOWING ? "running" : "connecting";
  }

  private long stuckMillis() {
    Running now = running;
    return now == null
        ? 0
        : TimeUnit.NANOSECONDS.toMillis(now.run().oldestAgeNanos(factory.runtime().nanos()));
  }

  List<Problem> problems() {
    List<Problem> problems = ownProblems();
    sinks.list().forEach(sink -> sink.problem(spec.site()).ifPresent(problems::add));
    // A sink has one problem, and that of its queue says more.
    for (Problem ofState : stateProblems()) {
      if (problems.stream().noneMatch(known -> known.key().equals(ofState.key()))) {
        problems.add(ofState);
      }
    }
    return problems;
  }

  private List<Problem> stateProblems() {
    Running now = running;
    return now == null ? List.of() : now.observers().states().problems();
  }

  private boolean lacksBoxes() {
    return Optional.ofNullable(running)
        .map(now -> now.observers().objects())
        .filter(ObjectWatch::lacksBoxes)
        .isPresent();
  }

  private List<Problem> ownProblems() {
    List<Problem> problems = new ArrayList<>();
    String source = sourceFault;
    String steps = stats.stepFault();
    InputSource.Shortfall shortfall =
        Optional.ofNullable(running).flatMap(now -> now.reader().shortfall()).orElse(null);
    long droppedPercent = Math.round(100 * stats.droppedShare());
    String capacity = "lower source.fps, raise concurrency, or add copies of its models";
    if (withoutNode) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_DOWN,
              "has no node: its `nodes` selects none that is up at its site and has the rights to its tenant and models",
              "start such a node, or change `nodes`"));
    } else if (!source.isEmpty()) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_DOWN,
              "cannot read its source: " + source,
              sourceRemedy.isEmpty()
                  ? "check the source, its address and its secret"
                  : sourceRemedy));
    } else if (!steps.isEmpty()) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_DOWN,
              "gets no results: " + steps,
              "see `rhizome pipeline tail " + spec.name() + "`"));
    } else if (lacksBoxes()) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_DOWN,
              "can track no objects: its findings have no boxes",
              "use a detector as its first step, or remove `objects`"));
    } else if (shortfall != null) {
      problems.add(problem(ProblemKind.PIPELINE_BEHIND, shortfall.fault(), shortfall.remedy()));
    } else if (droppedPercent > 100 * MAX_DROPPED_SHARE) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_BEHIND,
              "drops " + droppedPercent + "% of its inputs",
              capacity));
    } else if (stuckMillis() > TimeUnit.SECONDS.toMillis(MAX_LAG_SECONDS)) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_BEHIND,
              "lags by more than " + MAX_LAG_SECONDS + " s",
              "check its sinks, or add copies of its models"));
    } else if (stats.skippedBoxes() > 0) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_BEHIND,
              "skipped %d boxes of an input, because a step runs on %d at most"
                  .formatted(stats.skippedBoxes(), StepRun.MAX_BOXES),
              "narrow the `keep` of the step before; this is shown for 10 minutes"));
    }
    if (running != null
        && devices != null
        && spec.source() instanceof PipelineSpec.Subscription topics) {
      problems.addAll(
          DeviceProblems.of(
              spec, topics, devices.health, stats.countOf(PipelineStats.Outcome.IGNORED)));
    }
    if (running != null && session != null) {
      session.watch.problem().ifPresent(problems::add);
    }
    queueProblem().ifPresent(problems::add);
    String escalation = stats.escalationFault();
    if (!escalation.isEmpty()) {
      problems.add(
          problem(
              ProblemKind.PIPELINE_ESCALATION,
              "cannot escalate: " + escalation,
              "the first answers stand until the second model answers"));
    }
    return problems;
  }

  private Optional<Problem> queueProblem() {
    String obstacle = moveObstacle;
    if (!obstacle.isEmpty() && queuedMessages() > 0) {
      return Optional.of(
          problem(
              ProblemKind.PIPELINE_QUEUE,
              "has %d messages on %s that cannot move to its owner: %s"
                  .formatted(queuedMessages(), factory.nodeName(), obstacle),
              "see `rhizome pipeline status "
                  + spec.name()
                  + "`; they move or run as soon as they can"));
    }
    return Optional.ofNullable(messages)
        .flatMap(MessageQueues::fault)
        .map(fault ->
            problem(
                ProblemKind.PIPELINE_QUEUE,
                "cannot keep all messages on %s: %s".formatted(factory.nodeName(), fault),
                "check its models, its sinks and the node's disk; a loss is shown for 10 minutes"));
  }

  private Problem problem(ProblemKind kind, String fault, String remedy) {
    return kind.of(spec.name(), spec.site(), "pipeline " + spec.name() + " " + fault, remedy);
  }

  @Override
  public void close() {
    stop();
    stopStranded();
    sinks.close();
  }
}
