// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.UpgradeProgress;
import io.rhizome.scheduler.upgrade.Waves;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** One attempt at an upgrade, as this node knows it. Only the driver's rounds use it. */
final class Attempt {
  private final MeshSurvey mesh;
  private UpgradeDocument document;
  private Waves waves;
  private UpgradeProgress progress;
  private Stage stage = Stage.UNKNOWN;
  private StageReason cause = StageReason.NONE;

  /** The time for which the window has been open. Only that counts towards {@code skipAfter}. */
  private long openNanos;

  private OptionalLong lastOpenNanos = OptionalLong.empty();

  /** Null unless this node is on its way to the release. */
  private @Nullable ReleaseSwitch own;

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
    ReleaseSwitch running = own;
    return running == null
        ? new UpgradeLabel(document.attempt(), stage, cause, progress)
        : new UpgradeLabel(document.attempt(), running.stage(), running.cause(), progress);
  }

  /** The latest wave that has begun. */
  int wave() {
    return document.isForced() ? waves.last() : Math.min(progress.wave(), waves.last());
  }

  /** Sets the stage of a node that has no step of its own to take. */
  void settle(Stage reached, StageReason why) {
    pause();
    own = null;
    stage = reached;
    cause = why;
  }

  void begin(ReleaseSwitch way) {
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
    boolean moves = own != null && mayMove() && !isSettled(own.stage()) && !own.isHeld();
    boolean judges = mesh.isVoter() && wave() < waves.last() && lastOpenNanos.isPresent();
    return moves || (isRunning() && (judges || mesh.seesSwitch(document.attempt())));
  }

  /** The clock of the {@link #waves}. */
  long openNanos() {
    return openNanos;
  }

  /** Sets the stage of a node that runs the release. Its probation is null once that has ended. */
  void updateProof(@Nullable Probation probation, long nowNanos) {
    if (own != null || !stage.runsRelease() || document.isUndo()) {
      return;
    }
    boolean crashed = probation != null && probation.crashes() > 0;
    boolean proves =
        probation != null
            && probation.servedNanos(nowNanos) < document.proofTime().toNanos()
            && (crashed || isAwaited());
    settle(proves ? Stage.PROVING : Stage.DONE, crashed ? StageReason.CRASHED : StageReason.NONE);
  }

  /** True if a later wave waits for this node's. */
  private boolean isAwaited() {
    return wave() < waves.last()
        && waves.of(mesh.ownSite()) == wave()
        && mesh.mayHaveNodeAt(site -> waves.of(site) > wave());
  }

  private static boolean isSettled(Stage stage) {
    return stage == Stage.DONE || stage == Stage.EXCLUDED;
  }

  private boolean mayMove() {
    return document.isUndo() || (isRunning() && waves.of(mesh.ownSite()) <= wave());
  }

  /** Merges the progress, begins the waves that are due, and takes this node's next step. */
  void runRound(boolean serves, long nowNanos, long wallMillis) {
    openNanos += nowNanos - lastOpenNanos.orElse(nowNanos);
    lastOpenNanos =
        document.isWindowOpen(wallMillis) ? OptionalLong.of(nowNanos) : OptionalLong.empty();
    Stage now = label().stage();
    progress =
        progress
            .merge(mesh.heardProgress(document.attempt()))
            .merge(
                new UpgradeProgress(
                    0, now.runsRelease() ? 1 << document.ownPlatform() : 0, now == Stage.FAILED));
    if (serves
        && isRunning()
        && wave() < waves.last()
        && mesh.isVoter()
        && mesh.hasCurrentPolicy()) {
      progress = waves.advance(progress, mesh.hosts(document.attempt()), openNanos);
    }
    if (own != null && serves && mayMove()) {
      own.proceed(
          document,
          !document.isForced() && !document.isUndo() && !progress.isProven(document.ownPlatform()),
          nowNanos);
    } else {
      pause();
    }
  }

  /** The reason why this node has been unable to switch for long; empty if there is none. */
  Optional<String> lastingObstacle(long nowNanos) {
    return own == null ? Optional.empty() : own.lastingObstacle(nowNanos);
  }
}
