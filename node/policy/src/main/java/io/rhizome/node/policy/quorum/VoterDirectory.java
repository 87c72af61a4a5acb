// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;

/**
 * The directory of a voter's log. A node that has one starts as a voter. The directory is labelled
 * with an epoch and is valid only in that epoch. A crash leaves it either complete or absent.
 *
 * @param path the log directory
 * @param labelFile keeps the epoch
 * @param aside keeps the most recent obsolete log
 */
public record VoterDirectory(Path path, StateFile<String> labelFile, Path aside) {
  private static final String LABEL = "epoch";
  private static final String UNFINISHED = "unfinished";

  /** Returns the voter directory inside a policy directory. */
  public static VoterDirectory in(StateDirectory policy) {
    StateDirectory log = policy.in("raft");
    // A log whose label is lost belongs to no later epoch, so it is set aside.
    return new VoterDirectory(
        log.path(),
        log.file(LABEL, StateFormat.fetched(StateFormat.Codec.TEXT)),
        policy.path().resolve("raft.old"));
  }

  /** True if this node is a voter. */
  public boolean exists() {
    return Files.isDirectory(path);
  }

  /** Creates the directory. The epoch label is empty before the first recovery. */
  void create(String label) throws IOException {
    PrivateDirectory.create(path.resolveSibling(""));
    Files.createDirectories(path);
    if (!label.isEmpty()) {
      label(label);
    }
  }

  /** Creates a directory that belongs to no epoch until {@link #label(String)} is called. */
  void createUnfinished() throws IOException {
    create(UNFINISHED);
  }

  /** Sets the epoch label. */
  void label(String label) throws IOException {
    labelFile.write(label);
  }

  /** Returns the epoch label. */
  String label() {
    return labelFile.read().orElse("");
  }

  /** Moves the log aside for inspection, or deletes it if it is empty or unfinished. */
  void setAside() throws IOException {
    if (!exists()) {
      return;
    }
    if (isUnfinished() || !hasLog()) {
      delete();
      return;
    }
    FileTrees.delete(aside);
    DirectoryEntries.move(path, aside, StandardCopyOption.ATOMIC_MOVE);
  }

  /** True if the log was begun with an image that it may lack. */
  boolean isUnfinished() {
    return label().equals(UNFINISHED);
  }

  /** True if a voter was ever opened in this directory. */
  boolean hasLog() throws IOException {
    try (Stream<Path> files = Files.list(path)) {
      return files.anyMatch(file -> !file.getFileName().toString().contains(LABEL));
    }
  }

  /**
   * Deletes the directory. Renames it first, because a voter with only some of its files could vote
   * twice.
   */
  public void delete() throws IOException {
    Path deleted = path.resolveSibling(path.getFileName() + ".deleted");
    FileTrees.delete(deleted);
    if (exists()) {
      DirectoryEntries.move(path, deleted, StandardCopyOption.ATOMIC_MOVE);
      FileTrees.delete(deleted);
    }
  }
}
