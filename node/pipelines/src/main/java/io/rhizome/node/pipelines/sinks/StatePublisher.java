// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.pipelines.mqtt.BrokerConnection;
import io.rhizome.node.pipelines.mqtt.Brokers;
import io.rhizome.node.pipelines.mqtt.Publication;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a sink's {@link RetainedTopics} at its broker while this node runs the pipeline. It
 * bypasses the sink's queue, since the backlog of a former owner must not overwrite the present.
 * Its connection ends without a goodbye, so the broker says {@code offline} however the run ends.
 * Thread-safe.
 */
public final class StatePublisher implements AutoCloseable {
  private static final Backoff RETRY_MILLIS = new Backoff(250, 5_000);

  /** A lost connection is noticed within this time, even if no state changes. */
  private static final long CHECK_MILLIS = 2_000;

  /** The wait for the removal of topics. It is well below the owner's lease. */
  private static final long REMOVAL_MILLIS = 1_000;

  /** A larger image is reduced before it waits in memory. */
  private static final int MAX_SNAPSHOT_BYTES = 2 << 20;

  private final PipelineSpec pipeline;
  private final PipelineSpec.Sink sink;
  private final Brokers brokers;
  private final SnapshotPublisher snapshots;
  private final WorkerThread thread;
  private final CountDownLatch removed = new CountDownLatch(1);

  /** Guarded by this object, whose monitor also announces each change. */
  private final RetainedTopics topics;

  private @Nullable List<Publication> removals;

  /** The latest failure, unless it is the first in a row: a change of the owner causes one. */
  private volatile String fault = "";

  private boolean failedBefore;

  /** Starts to publish for a sink with {@code retain}. */
  public StatePublisher(
      String identity, PipelineSpec pipeline, PipelineSpec.Sink sink, Outlets outlets) {
    this.pipeline = pipeline;
    this.sink = sink;
    brokers = outlets.brokers();
    topics = new RetainedTopics(identity, pipeline, sink);
    PipelineSpec.Broker broker = RetainedTopics.brokerOf(sink);
    snapshots =
        new SnapshotPublisher(
            outlets.publisher(broker, broker.client().snapshotId().orElse("")),
            outlets.runtime()::nanos);
    thread = outlets.runtime().worker("state-" + pipeline.name(), this::work);
    thread.start();
  }

  /** Says whether the pipeline reads its source. */
  public synchronized void setOnline(boolean online) {
    topics.setOnline(online);
    wakeForNews();
  }

  /** Sets the state, in JSON, of the device that sends to a topic of the source. */
  public synchronized void setState(String sourceTopic, String state) {
    topics.setState(sourceTopic, state);
    wakeForNews();
  }

  /** Clears the topics of the device that sent to a topic of the source. */
  public synchronized void removeDevice(String sourceTopic) {
    topics.removeDevice(sourceTopic);
    wakeForNews();
  }

  public boolean showsSnapshots() {
    return topics.showsSnapshots();
  }

  /** Sets the image that Home Assistant shows. Blocks while it reduces a large one. */
  public void setSnapshot(String sourceTopic, byte[] image) {
    if (!showsSnapshots()) {
      return;
    }
    byte[] bounded =
        image.length <= MAX_SNAPSHOT_BYTES
            ? image
            : Snapshots.smallerImages(image).stream()
                .filter(form -> form.length <= MAX_SNAPSHOT_BYTES)
                .findFirst()
                .orElseThrow();
    synchronized (this) {
      topics.setSnapshot(sourceTopic, bounded);
      wakeForNews();
    }
  }

  private void wakeForNews() {
    if (topics.hasNews()) {
      notifyAll();
    }
  }

  private void work() throws InterruptedException {
    long retryMillis = RETRY_MILLIS.first();
    while (true) {
      try {
        publishOnOneConnection();
        removed.countDown();
        return;
      } catch (IOException e) {
        fault = failedBefore ? Objects.requireNonNullElse(e.getMessage(), e.toString()) : "";
        retryMillis = failedBefore ? RETRY_MILLIS.next(retryMillis) : RETRY_MILLIS.first();
        failedBefore = true;
        Thread.sleep(retryMillis);
      }
    }
  }

  /** Returns after the removals. */
  private void publishOnOneConnection() throws IOException, InterruptedException {
    BrokerConnection connection = brokers.prepare(RetainedTopics.brokerOf(sink), topics.clientId());
    Publication will = topics.availability(false);
    try (snapshots) {
      connection.connect(will);
      synchronized (this) {
        topics.onConnected();
      }
      List<Publication> last;
      while ((last = removals()) == null) {
        connection.requireOpen();
        connection.publish(awaitNews());
        fault = "";
        failedBefore = false;
        for (Publication snapshot : takeSnapshots()) {
          snapshots.publish(snapshot);
        }
      }
      connection.publish(last);
      if (last.stream().anyMatch(removal -> removal.topic().equals(will.topic()))) {
        connection.close();
      }
    } finally {
      connection.abort();
    }
  }

  private synchronized List<Publication> takeSnapshots() {
    return topics.takeSnapshots();
  }

  private synchronized @Nullable List<Publication> removals() {
    return removals;
  }

  @SuppressWarnings("WaitNotInLoop") // The caller loops.
  private synchronized List<Publication> awaitNews() throws InterruptedException {
    if (!topics.hasNews() && removals == null) {
      wait(CHECK_MILLIS);
    }
    return topics.takeNews();
  }

  /**
   * Removes the topics that a changed pipeline no longer has, if the broker answers in a moment.
   * Blocks.
   *
   * @param next null if the pipeline was deleted
   */
  public void removeTopics(@Nullable PipelineSpec next) throws InterruptedException {
    synchronized (this) {
      List<Publication> gone = topics.removals(next);
      if (gone.isEmpty() || !fault.isEmpty()) {
        return;
      }
      removals = gone;
      notifyAll();
    }
    var _ = removed.await(REMOVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  public Optional<Problem> problem() {
    String remedy =
        "check the broker, and that it lets this user retain messages below the sink's topic"
            + (sink.homeAssistant() ? " and homeassistant/" : "");
    String ofState = fault;
    String ofSnapshot = snapshots.failure();
    if (!ofState.isEmpty()) {
      return Optional.of(cannotRetain("its state: " + ofState, remedy));
    }
    if (!ofSnapshot.isEmpty()) {
      return Optional.of(cannotRetain("its latest snapshot: " + ofSnapshot, remedy));
    }
    return snapshots
        .reduction()
        .map(text -> cannotRetain("whole images: " + text, SizeLimit.REMEDY));
  }

  private Problem cannotRetain(String what, String remedy) {
    return ProblemKind.PIPELINE_SINK.of(
        pipeline.name() + "/" + sink.name(),
        pipeline.site(),
        "sink %s of pipeline %s cannot retain %s".formatted(sink.name(), pipeline.name(), what),
        remedy);
  }

  @Override
  public void close() {
    thread.close();
  }
}
