// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.PipelineDevices;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.store.state.StateDirectory;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a pipeline's {@link DeviceHealth} across restarts and moves, so that a silent device stays
 * known. The owner's notes go to the other candidates with some of its claims, and each node saves
 * them. The driver's thread calls all methods.
 */
final class DeviceKeeper {

  /** Changed notes are sent at this many bytes a round at most. */
  private static final int BYTES_PER_ROUND = 16 << 10;

  /** Unchanged notes are sent this much more rarely, for nodes that have missed them. */
  private static final int REPEAT_FACTOR = 10;

  final DeviceHealth health;

  private final NotesFile<PipelineDevices> file;
  private PipelineDevices latest;
  private long latestChanges = -1;
  private long roundsSinceSent;

  /** Creates a keeper, with the devices of the pipeline's previous version, or else of its file. */
  DeviceKeeper(
      StateDirectory directory,
      String pipeline,
      PipelineSpec.Origin source,
      @Nullable DeviceKeeper previous,
      Executor blocking) {
    health = new DeviceHealth(source);
    if (previous == null) {
      file = new NotesFile<>(directory, pipeline, PipelineDevices.parser(), blocking);
      file.read().ifPresent(health::adopt);
      file.setSaved(health.notes());
    } else {
      file = previous.file;
      health.adopt(previous.health.notes());
    }
    latest = health.notes();
  }

  /**
   * Saves the notes if they have changed, and returns them if they are due with a claim.
   *
   * @param last true if the claim gives the pipeline up
   */
  Optional<PipelineDevices> onRound(boolean last) {
    long pauseRounds = 1L + latest.getSerializedSize() / BYTES_PER_ROUND;
    long changes = health.changes();
    boolean due = ++roundsSinceSent >= pauseRounds * (changes == latestChanges ? REPEAT_FACTOR : 1);
    if (!due && !last) {
      return Optional.empty();
    }
    roundsSinceSent = 0;
    latestChanges = changes;
    PipelineDevices notes = health.notes();
    latest = notes;
    file.save(notes);
    return Optional.of(notes);
  }

  /** Removes the notes of a deleted pipeline from the disk. */
  void deleteFile() {
    file.delete();
  }
}
