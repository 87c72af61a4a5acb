// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.MessageSerials;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.pipelines.mqtt.MessageIds;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a pipeline's {@link MessageIds} across the death of its owner. The owner's notes go to the
 * other candidates with each claim, and into a file for its own restart. Lost notes only give
 * redeliveries new ids. The driver's thread calls all methods.
 */
final class MessageIdKeeper {
  private static final Logger log = LoggerFactory.getLogger(MessageIdKeeper.class);

  /** The next owner connects well within this time, unless it is cut off from the broker too. */
  private static final long NOTES_LIFE_NANOS = TimeUnit.MINUTES.toNanos(2);

  final MessageIds ids;

  private final StateFile<MessageSerials> file;
  private final Executor blocking;
  private final AtomicBoolean saving = new AtomicBoolean();
  private volatile @Nullable MessageSerials saved;
  private long adoptedNanos;

  /** False until this node has connected or heard from an owner; the file then still holds. */
  private boolean fileOutdated;

  MessageIdKeeper(
      StateDirectory directory,
      String pipeline,
      Executor blocking,
      long nowNanos,
      NodeRuntime runtime) {
    this.file =
        directory.file(pipeline, StateFormat.derived(NodeFiles.codecOf(MessageSerials.parser())));
    this.blocking = blocking;
    ids = new MessageIds(runtime.entropy()::nextLong);
    adoptedNanos = nowNanos;
    Optional<MessageSerials> notes = file.read();
    saved = notes.orElse(null);
    notes.ifPresent(ids::adopt);
  }

  /** Saves the notes if they have changed, and returns those to send with a claim. */
  Optional<MessageSerials> onRound(long nowNanos) {
    if (nowNanos - adoptedNanos > NOTES_LIFE_NANOS) {
      ids.expireAdopted();
    }
    Optional<MessageSerials> notes = ids.notes();
    fileOutdated |= notes.isPresent();
    if (fileOutdated && !notes.equals(Optional.ofNullable(saved)) && !saving.getAndSet(true)) {
      blocking.execute(() -> save(notes.orElse(null)));
    }
    return notes;
  }

  void onNotes(long nowNanos, MessageSerials notes) {
    adoptedNanos = nowNanos;
    fileOutdated = true;
    ids.adopt(notes);
  }

  /** Removes the notes of a deleted pipeline from the disk. */
  void deleteFile() {
    save(null);
  }

  private void save(@Nullable MessageSerials notes) {
    try {
      if (notes == null) {
        file.delete();
      } else {
        file.write(notes);
      }
      saved = notes;
    } catch (IOException e) {
      // Old notes are worse than none. The next round tries again; a full disk has its own problem.
      log.debug("cannot save {}", file, e);
      deleteOldNotes();
    } finally {
      saving.set(false);
    }
  }

  private void deleteOldNotes() {
    try {
      file.delete();
    } catch (IOException e) {
      log.debug("cannot delete {}", file, e);
    }
  }
}
