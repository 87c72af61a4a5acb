// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file with notes about a pipeline, which is written in the background. Thread-safe. */
final class NotesFile<T extends Message> {
  private static final Logger log = LoggerFactory.getLogger(NotesFile.class);

  private final StateFile<T> file;
  private final Executor blocking;
  private final AtomicBoolean saving = new AtomicBoolean();
  private volatile @Nullable T saved;
  private boolean deleted;

  NotesFile(StateDirectory directory, String pipeline, Parser<T> parser, Executor blocking) {
    file = directory.file(pipeline, StateFormat.derived(NodeFiles.codecOf(parser)));
    this.blocking = blocking;
  }

  /** Returns the notes of an earlier run. Blocks. */
  Optional<T> read() {
    return file.read();
  }

  /** Names the notes that a restart would begin with, and that therefore need no write. */
  void setSaved(T notes) {
    saved = notes;
  }

  /** Begins to write notes that have changed, unless a write is under way. Call it each round. */
  void save(T notes) {
    if (!notes.equals(saved) && !saving.getAndSet(true)) {
      blocking.execute(() -> write(notes));
    }
  }

  /** Writes notes before it returns. If the disk refuses them, {@link #save} tries again. */
  void saveNow(T notes) {
    write(notes);
  }

  private synchronized void write(T notes) {
    try {
      if (!deleted) {
        file.write(notes);
        saved = notes;
      }
    } catch (IOException e) {
      // A later round tries again. A full disk has its own problem.
      log.debug("cannot save {}", file, e);
    } finally {
      saving.set(false);
    }
  }

  /** Removes the file for good. Blocks. */
  synchronized void delete() {
    deleted = true;
    try {
      file.delete();
    } catch (IOException e) {
      log.debug("cannot delete {}", file, e);
    }
  }
}
