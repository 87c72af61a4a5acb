// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.upgrade;

import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.UpgradeProgress;
import io.rhizome.scheduler.upgrade.Waves;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One attempt at an upgrade, as this node knows it. Only the driver's rounds use it. */
final class Attempt {
  private final MeshSurvey mesh;
  private UpgradeDocument document;
  private Waves waves;
  private UpgradeProgress progress;
  private Stage stage = Stage.UNKNOWN;
  private Cause cause = Cause.NONE;

  /** Null unless this node is on its way to the release. */
  private @Nullable Switch own;

  Attempt(MeshSurvey mesh, UpgradeDocument document, UpgradeProgress stored) {
    this.mesh = mesh;
    this.document = document;
    this.progress = stored;
    waves = new Waves(document.waves(), document.skipAfter().toNanos());
  }

  UpgradeDocument document() {
    return document;
  }

  Waves waves() {
    return waves;
  }

  /** Takes a later revision of the same attempt. */
  void revise(UpgradeDocument latest) {
    if (!latest.equals(document)) {
      document = latest;
      waves = new Waves(latest.waves(), latest.skipAfter().toNanos());
    }
  }

  UpgradeLabel label() {
    Switch running = own;
    return running == null
        ? new UpgradeLabel(document.attempt(), stage, cause, progress)
        : new UpgradeLabel(document.attempt(), running.stage(), running.cause(), progress);
  }

  /** The latest wave that has begun. */
  int wave() {
    return document.isForced() ? waves.last() : Math.min(progress.wave(), waves.last());
  }

  /** Sets the stage of a node that has no step of its own to take. */
  void settle(Stage reached, Cause why) {
    pause();
    own = null;
    stage = reached;
    cause = why;
  }

  void begin(Switch way) {
    own = way;
  }

  void pause() {
    if (own != null) {
      own.pause();
    }
  }

  boolean isRunning() {
    return !document.isStopped() && !progress.halted();
  }

  /** True if a step may come soon, or a failure that this node must pass on. */
  boolean needsRounds() {
    boolean moves = own != null && isOwnWaveOpen() && !isSettled(own.stage());
    boolean judges = mesh.isVoter() && wave() < waves.last();
    return isRunning() && (moves || judges || mesh.seesSwitch(document.attempt()));
  }

  private static boolean isSettled(Stage stage) {
    return stage == Stage.DONE || stage == Stage.EXCLUDED;
  }

  private boolean isOwnWaveOpen() {
    return waves.of(mesh.ownSite()) <= wave();
  }

  /** Merges the progress, begins the waves that are due, and takes this node's next step. */
  void runRound(boolean serves, long nowNanos) {
    Stage now = label().stage();
    progress =
        progress
            .merge(mesh.heardProgress(document.attempt()))
            .merge(
                new UpgradeProgress(
                    0, now == Stage.DONE ? 1 << document.ownPlatform() : 0, now == Stage.FAILED));
    if (serves
        && isRunning()
        && wave() < waves.last()
        && mesh.isVoter()
        && mesh.hasCurrentPolicy()) {
      progress = waves.advance(progress, mesh.hosts(document.attempt()), nowNanos);
    }
    if (own != null && serves && isRunning() && isOwnWaveOpen()) {
      own.proceed(
          document, !document.isForced() && !progress.isProven(document.ownPlatform()), nowNanos);
    } else {
      pause();
    }
  }

  /** The reason why this node has been unable to switch for long; empty if there is none. */
  Optional<String> lastingObstacle(long nowNanos) {
    return own == null ? Optional.empty() : own.lastingObstacle(nowNanos);
  }
}
