// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotFile;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.storage.StorageLevel;
import io.atomix.utils.time.WallClockTimestamp;
import io.rhizome.node.policy.raft.disk.ForcedFile;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Keeps a voter's snapshot in memory, from where Atomix sends it to other voters, and an encrypted
 * copy on disk. The copy holds the snapshot's index, its time and its bytes.
 */
final class SealedSnapshots extends SnapshotStore {
  static final String FILE = "snapshot.sealed";
  private static final int HEADER_BYTES = 2 * Long.BYTES;

  private final Path directory;
  private final LogCipher cipher;
  private long savedIndex;

  /** Loads the stored snapshot. The directory must hold no plain one; see {@link #sealPlain}. */
  SealedSnapshots(Path directory, LogCipher cipher) throws IOException {
    super(inMemory(directory));
    this.directory = directory;
    this.cipher = cipher;
    if (Files.exists(directory.resolve(FILE))) {
      ByteBuffer stored =
          ByteBuffer.wrap(cipher.decrypt(Files.readAllBytes(directory.resolve(FILE))));
      savedIndex = stored.getLong();
      Snapshot snapshot = newSnapshot(savedIndex, WallClockTimestamp.from(stored.getLong()));
      try (SnapshotWriter writer = snapshot.openWriter()) {
        writer.write(stored.array(), HEADER_BYTES, stored.remaining());
      }
      snapshot.complete();
    }
  }

  @SuppressWarnings("deprecation") // The level is deprecated for logs, but still serves snapshots.
  private static RaftStorage inMemory(Path directory) {
    return RaftStorage.builder()
        .withPrefix(PolicyReplica.NAME)
        .withDirectory(directory.toFile())
        .withStorageLevel(StorageLevel.MEMORY)
        .build();
  }

  /** Saves the snapshot before Atomix learns of it and compacts the log. */
  @Override
  protected synchronized void completeSnapshot(Snapshot snapshot) {
    if (snapshot.index() > savedIndex) {
      try {
        save(snapshot, directory, cipher);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write a snapshot in " + directory, e);
      }
      savedIndex = snapshot.index();
    }
    super.completeSnapshot(snapshot);
  }

  private static void save(Snapshot snapshot, Path directory, LogCipher cipher) throws IOException {
    try (SnapshotReader reader = snapshot.openReader()) {
      byte[] content = new byte[reader.remaining()];
      reader.read(content);
      ByteBuffer plain =
          ByteBuffer.allocate(HEADER_BYTES + content.length)
              .putLong(snapshot.index())
              .putLong(snapshot.timestamp().unixTimestamp())
              .put(content);
      ForcedFile.replace(directory.resolve(FILE), cipher.encrypt(plain.array()));
    }
  }

  /** Returns the index of a stored snapshot, or 0 if it is damaged. */
  static long indexOf(byte[] stored, LogCipher cipher) {
    try {
      byte[] plain = cipher.decrypt(stored);
      // A cipher passes on what it does not recognise, such as zeros.
      return plain.length < stored.length ? ByteBuffer.wrap(plain).getLong() : 0;
    } catch (RuntimeException e) {
      return 0;
    }
  }

  /** Encrypts the stored snapshot anew, if there is one. */
  static void reseal(Path directory, LogCipher cipher) throws IOException {
    Path file = directory.resolve(FILE);
    if (Files.exists(file)) {
      ForcedFile.replace(file, cipher.encrypt(cipher.decrypt(Files.readAllBytes(file))));
    }
  }

  /** Replaces the snapshot files of Atomix by an encrypted copy of the newest. */
  static void sealPlain(Path directory, LogCipher cipher) throws IOException {
    // A copy that exists is complete. Only the deletion below can have been interrupted.
    if (!Files.exists(directory.resolve(FILE))) {
      try (SnapshotStore plain = new SnapshotStore(inMemory(directory))) {
        if (plain.getCurrentSnapshot() != null) {
          save(plain.getCurrentSnapshot(), directory, cipher);
        }
      }
    }
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(each -> SnapshotFile.isSnapshotFile(each.toFile())).toList()) {
        Files.delete(file);
        DirectoryEntries.force(directory);
      }
    }
  }
}
