// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a camera's objects and counts across a restart and a change of the owner. The owner's notes
 * go to the other candidates with each claim, and into a file. Without them the counts begin at 0,
 * and the objects that are there enter again. Thread-safe.
 */
final class SceneKeeper {
  private static final Logger log = LoggerFactory.getLogger(SceneKeeper.class);

  /** Boxes change with each frame. To spare the disk, only the owner's events are saved sooner. */
  private static final long SAVE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final StateFile<SceneNotes> file;
  private final Executor blocking;
  private final AtomicBoolean saving = new AtomicBoolean();
  private volatile SceneNotes notes;
  private volatile SceneNotes saved;
  private long savedNanos;

  SceneKeeper(StateDirectory directory, String pipeline, Executor blocking, long nowNanos) {
    file = directory.file(pipeline, StateFormat.derived(NodeFiles.codecOf(SceneNotes.parser())));
    this.blocking = blocking;
    notes = file.read().orElse(SceneNotes.getDefaultInstance());
    saved = notes;
    savedNanos = nowNanos;
  }

  SceneNotes notes() {
    return notes;
  }

  /** Takes the notes of the run here, or of the owner elsewhere. */
  void setNotes(SceneNotes latest) {
    notes = latest;
  }

  /** Notes the file that was played to its end, or none. */
  void setPlayedFile(String id) {
    if (!notes.getPlayedFile().equals(id)) {
      notes = notes.toBuilder().setPlayedFile(id).build();
    }
  }

  /**
   * Saves the notes if that is due, and returns those to send with a claim. One thread calls it.
   */
  Optional<SceneNotes> onRound(long nowNanos, boolean owner) {
    SceneNotes now = notes;
    boolean due =
        (owner && now.getEvents() != saved.getEvents())
            || !now.getPlayedFile().equals(saved.getPlayedFile())
            || nowNanos - savedNanos >= SAVE_NANOS;
    if (due && !now.equals(saved) && !saving.getAndSet(true)) {
      savedNanos = nowNanos;
      blocking.execute(this::save);
    }
    return now.getSerializedSize() == 0 ? Optional.empty() : Optional.of(now);
  }

  /** Removes the notes of a deleted pipeline from the disk. Blocks. */
  void deleteFile() {
    notes = SceneNotes.getDefaultInstance();
    save();
  }

  /** Saves the notes if they have changed. Blocks. */
  synchronized void save() {
    SceneNotes now = notes;
    try {
      if (now.equals(saved)) {
        return;
      }
      if (now.getSerializedSize() == 0) {
        file.delete();
      } else {
        file.write(now);
      }
      saved = now;
    } catch (IOException e) {
      // A later round tries again; a full disk has its own problem.
      log.debug("cannot save {}", file, e);
    } finally {
      saving.set(false);
    }
  }
}
