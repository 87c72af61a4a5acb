// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.SessionNotes;
import io.rhizome.node.pipelines.mqtt.SessionWatch;
import io.rhizome.node.pipelines.sources.MessageOrder;
import io.rhizome.store.state.StateDirectory;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a pipeline's {@link SessionWatch} and {@link MessageOrder} across restarts and moves. The
 * owner's notes go to the other candidates with each claim, and each node saves them. The driver's
 * thread calls all methods.
 */
final class SessionKeeper {
  /** The file has the rest of a loss in steps of this time, so that it is rarely written. */
  private static final long STEP_MILLIS = 60_000;

  final SessionWatch watch;
  final MessageOrder order = new MessageOrder();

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
      file.read().ifPresent(this::adopt);
      file.setSaved(notes());
    } else {
      file = previous.file;
      adopt(previous.notes());
    }
  }

  /** Adds what another owner or an earlier run knew. */
  void adopt(SessionNotes notes) {
    watch.adopt(notes);
    order.adopt(notes.getTerms());
  }

  private SessionNotes notes() {
    return watch.notes().toBuilder().setTerms(order.notes()).build();
  }

  /** Saves the notes if they have changed, and returns those to send with a claim. */
  SessionNotes onRound() {
    SessionNotes notes = notes();
    long steps = notes.getLossLeftMillis() / STEP_MILLIS;
    file.save(notes.toBuilder().setLossLeftMillis(steps * STEP_MILLIS).build());
    return notes;
  }

  /** Removes the notes of a deleted pipeline from the disk. */
  void deleteFile() {
    file.delete();
  }
}
