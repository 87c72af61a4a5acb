// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.quorum;

import io.rhizome.store.DurableFiles;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;

/**
 * The directory of a voter's log. A node that has one starts as a voter. The directory is labelled
 * with an epoch and is valid only in that epoch. A crash leaves it either complete or absent.
 *
 * @param path the log directory
 * @param aside keeps the most recent obsolete log
 */
public record VoterDirectory(Path path, Path aside) {
  private static final String LABEL = "epoch";
  private static final String UNFINISHED = "unfinished";

  /** Returns the voter directory inside a policy directory. */
  public static VoterDirectory in(Path policy) {
    return new VoterDirectory(policy.resolve("raft"), policy.resolve("raft.old"));
  }

  /** True if this node is a voter. */
  public boolean exists() {
    return Files.isDirectory(path);
  }

  /** Creates the directory. The epoch label is empty before the first recovery. */
  void create(String label) throws IOException {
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
    DurableFiles.replace(path.resolve(LABEL), label.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns the epoch label. */
  String label() throws IOException {
    Path file = path.resolve(LABEL);
    return Files.exists(file) ? Files.readString(file, StandardCharsets.US_ASCII) : "";
  }

  /** Moves the log aside for inspection, or deletes it if it is empty or unfinished. */
  void setAside() throws IOException {
    if (!exists()) {
      return;
    }
    if (label().equals(UNFINISHED) || !hasLog()) {
      delete();
      return;
    }
    FileTrees.delete(aside);
    Files.move(path, aside, StandardCopyOption.ATOMIC_MOVE);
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
      Files.move(path, deleted, StandardCopyOption.ATOMIC_MOVE);
      FileTrees.delete(deleted);
    }
  }
}
