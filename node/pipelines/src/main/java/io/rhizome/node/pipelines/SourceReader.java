// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.pipelines.Ownership.Health;
import io.rhizome.node.pipelines.sources.InputSource;
import io.rhizome.node.pipelines.sources.RefusedLoginException;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.sources.UntrustedCameraException;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;

/** Reads a source on its own thread, and connects again after each failure. Thread-safe. */
final class SourceReader implements InputSource.Receiver, AutoCloseable {
  private static final long RETRY_MILLIS = 2_000;

  private final String pipeline;
  private final InputSource source;

  /** The {@link InputSource#fileId} of a file that an earlier run has played, or empty. */
  private final String playedFile;

  private final PipelineRun run;
  private final PipelineStats stats;
  private final WorkerThread thread;
  private volatile Health health = Health.CONNECTING;
  private volatile String fault = "";
  private volatile String remedy = "";
  private volatile String fileId = "";
  private volatile boolean ended;

  SourceReader(
      String pipeline,
      InputSource source,
      String playedFile,
      PipelineRun run,
      PipelineStats stats,
      NodeRuntime runtime) {
    this.pipeline = pipeline;
    this.source = source;
    this.playedFile = playedFile;
    this.run = run;
    this.stats = stats;
    thread = runtime.worker("source-" + pipeline, this::read);
    thread.start();
  }

  private void read() throws InterruptedException {
    while (!ended) {
      try {
        fileId = source.fileId();
        if (!fileId.isEmpty() && fileId.equals(playedFile)) {
          onFlowing();
        } else {
          source.read(this);
        }
        ended = true;
      } catch (RefusedLoginException e) {
        fault = String.valueOf(e.getMessage());
        remedy = "";
        health = Health.REFUSED;
        run.onSourceFailed(fault);
        e.awaitNextAttempt();
        // The next attempt is that of another candidate, if there is one.
        health = Health.FAILED;
        Thread.sleep(RETRY_MILLIS);
      } catch (IOException | RuntimeException e) {
        fault = Objects.requireNonNullElse(e.getMessage(), e.toString());
        remedy = e instanceof UntrustedCameraException camera ? camera.remedy(pipeline) : "";
        run.onSourceFailed(fault);
        health = Health.FAILED;
        Thread.sleep(RETRY_MILLIS);
      }
    }
  }

  @Override
  public void onFlowing() {
    run.onSourceFlowing();
    health = Health.FLOWING;
  }

  @Override
  public void receive(SourceInput input) throws InterruptedException {
    run.offer(input);
  }

  @Override
  public void onDropped() {
    stats.count(PipelineStats.Outcome.DROPPED);
  }

  @Override
  public void onDamaged() {
    stats.count(PipelineStats.Outcome.DAMAGED);
  }

  Optional<InputSource.Shortfall> shortfall() {
    return source.shortfall();
  }

  /** True from a failure until the source works again. */
  boolean hasFailed() {
    Health now = health;
    return now == Health.FAILED || now == Health.REFUSED;
  }

  /**
   * The state of the source. A file that has ended keeps flowing, so that no node plays it again.
   */
  Health health() {
    return health;
  }

  /** The cause of the latest failure. */
  String fault() {
    return fault;
  }

  /** The remedy for {@link #fault}; empty unless it has one of its own. */
  String remedy() {
    return remedy;
  }

  String fileId() {
    return fileId;
  }

  boolean hasEnded() {
    return ended;
  }

  @Override
  public void close() {
    thread.interrupt();
    source.close();
    thread.close();
  }
}
