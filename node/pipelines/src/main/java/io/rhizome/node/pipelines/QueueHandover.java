// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PipelinePeerServiceGrpc;
import io.rhizome.mesh.v1.QueuedResults;
import io.rhizome.mesh.v1.QueuedResultsTaken;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.pipelines.previous.PreviousQueues;
import io.rhizome.node.pipelines.sinks.SinkQueue;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.v1.Backlog;
import io.rhizome.v1.BacklogOrBuilder;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.HandOverRequest;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves the queued results of a node that retires, and takes those of others. Results go only to a
 * node that may run their pipeline, because another may not reach the sinks or know their secrets.
 * A batch leaves its queue once the other node has it on disk. The sinks deliver meanwhile, so a
 * result may arrive twice, with the same id. Queued messages take the same way to their pipeline's
 * owner, whenever that is another node. Thread-safe; the work runs on the driver's thread.
 */
final class QueueHandover {
  /** The sources start again after this time without a call, as when a command was interrupted. */
  private static final Duration HOLD_TIME = Duration.ofMinutes(1);

  private static final Duration BATCH_LIMIT = Duration.ofSeconds(20);

  /** Messages wait this long for an owner, before any heir will do for a node that retires. */
  private static final Duration OWNER_WAIT = Duration.ofSeconds(15);

  private static final int BATCH_RESULTS = 1_024;
  private static final long BATCH_BYTES = 256 << 10;

  private final NodeId self;
  private final Membership membership;
  private final PolicyEnrolledMembers enrolled;
  private final PeerCalls peers;
  private final LongSupplier nanoClock;
  private final PipelineDriver driver;
  private final PipelineSites sites;
  private final PipelineViews views;
  private final BacklogSurvey survey;

  /** The queues with a batch on its way, by {@link #key}. */
  private final Set<String> moving = new HashSet<>();

  /** The last failure of each sink's queue, by {@link #key}. */
  private final Map<String, String> obstacles = new HashMap<>();

  QueueHandover(
      NodeId self,
      PipelineDriver driver,
      PipelineSites sites,
      PipelineViews views,
      BacklogSurvey survey,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      LongSupplier nanoClock) {
    this.self = self;
    this.membership = membership;
    this.enrolled = enrolled;
    this.peers = peers;
    this.nanoClock = nanoClock;
    this.driver = driver;
    this.sites = sites;
    this.views = views;
    this.survey = survey;
  }

  /** Stops the sources, begins to move the queues, and returns what is left. */
  CompletableFuture<Backlogs> handOver(HandOverRequest request) {
    return driver.thread().submit(() -> request.getCancel() ? cancel() : proceed());
  }

  private Backlogs cancel() {
    driver.holdSources(Duration.ZERO);
    obstacles.clear();
    return survey.own();
  }

  private Backlogs proceed() {
    driver.holdSources(HOLD_TIME);
    Backlogs.Builder left = survey.own().toBuilder();
    for (LocalPipeline pipeline : driver.pipelines().values()) {
      PipelineSpec spec = pipeline.spec;
      List<NodeId> heirs = heirs(spec);
      if (spec.source() != null && heirs.isEmpty() && sites.candidates(spec).contains(self)) {
        left.addStrandedPipelines(spec.name());
      }
      for (SinkQueue queue : pipeline.queues()) {
        if (queue.size() > 0 && moving.add(key(spec.name(), queue.spec().name()))) {
          new ResultMove(pipeline, queue, heirs).sendBatch();
        }
      }
    }
    for (Backlog.Builder backlog : left.getBacklogsBuilderList()) {
      backlog.setObstacle(obstacleOf(backlog));
    }
    return left.build();
  }

  private String obstacleOf(BacklogOrBuilder backlog) {
    if (backlog.getSetAside()) {
      return "policy has no such sink; see `rhizome status`";
    }
    return BacklogLosses.isOfMessages(backlog.getSink())
        ? views.find(backlog.getPipeline()).moveObstacle()
        : obstacles.getOrDefault(key(backlog.getPipeline(), backlog.getSink()), "");
  }

  /** Moves or runs the messages of a pipeline that this node does not own. Call it each round. */
  void moveMessages(LocalPipeline pipeline) {
    long now = nanoClock.getAsLong();
    boolean overdue = pipeline.strandedNanos(now) >= OWNER_WAIT.toNanos();
    String key = key(pipeline.spec.name(), BacklogLosses.OWN_MESSAGES);
    if (!pipeline.hasStrandedMessages() || moving.contains(key)) {
      pipeline.stopStranded();
      return;
    }
    List<NodeId> heirs = new ArrayList<>(pipeline.flowingPeer(now).stream().toList());
    // An owner of 0.6 sends no claims to a node that is no candidate.
    List<NodeId> owners = heirs.isEmpty() && overdue ? heirs(pipeline.spec) : heirs;
    if (mustRunHere(pipeline.spec, owners)) {
      pipeline.runStranded();
      return;
    }
    pipeline.stopStranded();
    if (heirs.isEmpty() && !overdue) {
      return;
    }
    if (driver.holdsSources() && overdue) {
      heirs(pipeline.spec).stream().filter(heir -> !heirs.contains(heir)).forEach(heirs::add);
    } else if (heirs.isEmpty()) {
      pipeline.setMoveObstacle("no node at its site is known to read the broker");
      return;
    }
    moving.add(key);
    new MessageMove(pipeline, heirs).sendBatch();
  }

  /** True if no owner can take a pipeline's messages: it has left this site, or runs on 0.6. */
  private boolean mustRunHere(PipelineSpec spec, List<NodeId> owners) {
    MembershipView view = membership.get();
    return sites.checkRights(spec, self).isEmpty()
        && (!sites.mayHaveRun(spec, self)
            || owners.stream()
                .flatMap(owner -> view.member(owner).stream())
                .anyMatch(PreviousQueues::lacksQueues));
  }

  private static String key(String pipeline, String sink) {
    return pipeline + "/" + sink;
  }

  private List<NodeId> heirs(PipelineSpec spec) {
    MembershipView view = membership.get();
    return sites.candidates(spec).stream()
        .filter(peer -> !peer.equals(self))
        .filter(peer -> view.member(peer).filter(NodeAdvertisement::isRetiring).isEmpty())
        .toList();
  }

  /** The oldest records of a queue, and their removal. */
  private record Batch(List<byte[]> records, Closeable removal) {}

  private final class ResultMove extends Move {
    private final SinkQueue queue;

    ResultMove(LocalPipeline pipeline, SinkQueue queue, List<NodeId> heirs) {
      super(pipeline, queue.spec().name(), heirs);
      this.queue = queue;
    }

    @Override
    boolean isCurrent() {
      return driver.holdsSources() && pipeline.queues().contains(queue);
    }

    @Override
    Batch read() throws IOException {
      SinkQueue.Batch batch = queue.read(BATCH_RESULTS, BATCH_BYTES);
      return new Batch(batch.results(), () -> queue.remove(batch));
    }

    @Override
    void setObstacle(String reason) {
      obstacles.put(key, reason);
    }
  }

  private final class MessageMove extends Move {
    MessageMove(LocalPipeline pipeline, List<NodeId> heirs) {
      super(pipeline, BacklogLosses.OWN_MESSAGES, heirs);
    }

    @Override
    boolean isCurrent() {
      return pipeline.equals(driver.pipelines().get(pipeline.spec.name()))
          && pipeline.hasStrandedMessages();
    }

    @Override
    Batch read() throws IOException {
      DiskQueue queue = pipeline.openMessages().oldest();
      List<DiskQueue.Entry> entries = queue.peek(BATCH_RESULTS, BATCH_BYTES);
      return new Batch(
          entries.stream().map(DiskQueue.Entry::content).toList(),
          () -> queue.acknowledge(entries.get(entries.size() - 1).sequence()));
    }

    @Override
    void setObstacle(String reason) {
      pipeline.setMoveObstacle(reason);
    }
  }

  /** One attempt to empty a queue. It goes on to the next heir when one fails. */
  private abstract class Move {
    final LocalPipeline pipeline;
    final String key;
    private final String sink;
    private final Deque<NodeId> heirs;
    private final List<String> refusals = new ArrayList<>();

    Move(LocalPipeline pipeline, String sink, List<NodeId> heirs) {
      this.pipeline = pipeline;
      this.sink = sink;
      this.key = key(pipeline.spec.name(), sink);
      this.heirs = new ArrayDeque<>(heirs);
    }

    /** False once the queue is to stay, or a changed document's new queue owns the files. */
    abstract boolean isCurrent();

    abstract Batch read() throws IOException;

    /** Notes why the queue does not move; empty if it does. */
    abstract void setObstacle(String reason);

    void sendBatch() {
      if (heirs.isEmpty()) {
        setObstacle(
            refusals.isEmpty()
                ? "no other node that is up may run the pipeline"
                : String.join("; ", refusals));
        moving.remove(key);
        return;
      }
      try {
        Batch batch = read();
        if (batch.records().isEmpty()) {
          moving.remove(key);
          return;
        }
        views.requireAllowedAt(pipeline.spec, heirs.getFirst());
        QueuedResults.Builder results =
            QueuedResults.newBuilder().setPipeline(pipeline.spec.name()).setSink(sink);
        batch.records().forEach(result -> results.addResults(ByteString.copyFrom(result)));
        var _ =
            peers
                .call(
                    heirs.getFirst(),
                    PipelinePeerServiceGrpc.getTakeResultsMethod(),
                    results.build(),
                    PeerCalls.within(BATCH_LIMIT))
                .whenCompleteAsync((taken, failure) -> onAnswer(batch, failure), driver.thread());
      } catch (IOException | StatusRuntimeException e) {
        tryNextHeir(e);
      }
    }

    private void onAnswer(Batch batch, @Nullable Throwable failure) {
      if (!isCurrent()) {
        moving.remove(key);
      } else if (failure != null) {
        tryNextHeir(failure);
      } else {
        try {
          batch.removal().close();
          setObstacle("");
          sendBatch();
        } catch (IOException e) {
          tryNextHeir(e);
        }
      }
    }

    private void tryNextHeir(Throwable failure) {
      NodeId heir = heirs.removeFirst();
      refusals.add(
          enrolled.current().name(heir).orElse(heir.shortName())
              + ": "
              + Objects.requireNonNullElse(
                  Status.fromThrowable(failure).getDescription(), failure.toString()));
      sendBatch();
    }
  }

  /** Forces another node's results or messages to this node's queue. */
  CompletableFuture<QueuedResultsTaken> take(QueuedResults results, NodeId sender) {
    return driver.thread().submit(() -> append(results, sender));
  }

  private QueuedResultsTaken append(QueuedResults results, NodeId sender) {
    LocalPipeline pipeline = views.find(results.getPipeline());
    if (driver.holdsSources()) {
      throw refusal("it is leaving too");
    }
    if (!sites.candidates(pipeline.spec).contains(self)) {
      throw refusal("it may not run the pipeline");
    }
    views.requireAllowedAt(pipeline.spec, self);
    Optional<String> denialReason = sites.checkResultSender(pipeline.spec, sender);
    if (denialReason.isPresent()) {
      throw refusal("it takes no results from " + denialReason.get());
    }
    List<byte[]> records = results.getResultsList().stream().map(ByteString::toByteArray).toList();
    try {
      if (BacklogLosses.isOfMessages(results.getSink()) && pipeline.spec.readsBroker()) {
        appendMessages(pipeline, records, sender);
      } else {
        pipeline
            .openQueue(results.getSink())
            .orElseThrow(() -> refusal("its policy has no such sink"))
            .appendAll(records);
      }
    } catch (IOException e) {
      throw refusal(String.valueOf(e.getMessage()));
    }
    return QueuedResultsTaken.getDefaultInstance();
  }

  private void appendMessages(LocalPipeline pipeline, List<byte[]> records, NodeId sender)
      throws IOException {
    try {
      pipeline.openMessages().addMoved(records);
    } catch (IOException e) {
      pipeline.tellOwner(former -> former.onRefused(nanoClock.getAsLong(), sender));
      throw e;
    }
    pipeline.tellOwner(former -> former.onMessages(nanoClock.getAsLong(), sender));
  }

  private static StatusRuntimeException refusal(String reason) {
    return Status.FAILED_PRECONDITION.withDescription(reason).asRuntimeException();
  }
}
