// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines;

import io.rhizome.mesh.v1.SessionNotes;
import io.rhizome.node.features.pipelines.mqtt.SessionWatch;
import io.rhizome.store.state.StateDirectory;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a pipeline's {@link SessionWatch} across restarts and moves. The owner's notes go to the
 * other candidates with each claim, and each node saves them. The driver's thread calls all
 * methods.
 */
final class SessionKeeper {
  /** The file has the rest of a loss in steps of this time, so that it is rarely written. */
  private static final long STEP_MILLIS = 60_000;

  final SessionWatch watch;

  private final NotesFile<SessionNotes> file;

  /** Gives a watch the notes of the pipeline's previous version, or else those of its file. */
  SessionKeeper(
      StateDirectory directory,
      String pipeline,
      SessionWatch watch,
      @Nullable SessionKeeper previous,
      Executor blocking) {
    this.watch = watch;
    if (previous == null) {
      file = new NotesFile<>(directory, pipeline, SessionNotes.parser(), blocking);
      file.read().ifPresent(watch::adopt);
      file.setSaved(watch.notes());
    } else {
      file = previous.file;
      watch.adopt(previous.watch.notes());
    }
  }

  /** Saves the notes if they have changed, and returns those to send with a claim. */
  SessionNotes onRound() {
    SessionNotes notes = watch.notes();
    long steps = notes.getLossLeftMillis() / STEP_MILLIS;
    file.save(notes.toBuilder().setLossLeftMillis(steps * STEP_MILLIS).build());
    return notes;
  }

  /** Removes the notes of a deleted pipeline from the disk. */
  void deleteFile() {
    file.delete();
  }
}
