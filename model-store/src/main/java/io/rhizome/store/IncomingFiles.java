// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The {@code incoming/} directory of a store, with the data and chunk index of each unfinished
 * download. The oldest abandoned download is deleted when the limit is reached.
 */
final class IncomingFiles {
  private static final int MAX_FILES = 16;
  private static final int STRIDE_BYTES = 1 << 20;
  private static final int SAMPLE_BYTES = 64;
  private static final String INDEX = ".index";
  private static final String TEMPORARY = ".tmp";

  private final Path directory;

  IncomingFiles(Path directory) {
    this.directory = directory;
  }

  void open() throws IOException {
    Files.createDirectories(directory);
    for (Path child : FileModelStore.children(directory)) {
      if (String.valueOf(child.getFileName()).endsWith(TEMPORARY)) {
        Files.delete(child);
      }
    }
  }

  /** The files that belong to none of these downloads, sorted by name. */
  List<Path> filesExcept(Collection<Digest> running) throws IOException {
    List<Path> files = FileModelStore.children(directory);
    running.forEach(digest -> files.removeAll(List.of(data(digest), index(data(digest)))));
    return files;
  }

  Path data(Digest file) {
    return directory.resolve(file.toString());
  }

  /**
   * Estimates the disk space that an unfinished download takes. Its file has gaps, which read as
   * zeros, so a few bytes of each mebibyte stand for all of it.
   */
  long writtenBytes(Digest file) throws IOException {
    try (FileChannel channel = FileChannel.open(data(file))) {
      ByteBuffer sample = ByteBuffer.allocate(SAMPLE_BYTES);
      ByteBuffer zeros = ByteBuffer.allocate(SAMPLE_BYTES);
      long size = channel.size();
      long bytes = 0;
      for (long end = STRIDE_BYTES; end <= size; end += STRIDE_BYTES) {
        boolean read = channel.read(sample.clear(), end - SAMPLE_BYTES) == SAMPLE_BYTES;
        bytes += read && !sample.flip().equals(zeros) ? STRIDE_BYTES : 0;
      }
      return bytes;
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  PartialFile resume(Manifest.File file, BlobPaths target, Collection<Digest> running)
      throws IOException {
    Path data = data(file.digest());
    if (!Files.exists(data)) {
      evictOldest(running);
    }
    return new PartialFile(file, data, index(data), target);
  }

  private void evictOldest(Collection<Digest> running) throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path child : filesExcept(running)) {
      if (!String.valueOf(child.getFileName()).endsWith(INDEX)) {
        files.add(child);
      }
    }
    while (files.size() >= MAX_FILES) {
      Path oldest = files.get(0);
      FileTime time = Files.getLastModifiedTime(oldest);
      for (Path file : files) {
        FileTime other = Files.getLastModifiedTime(file);
        if (other.compareTo(time) < 0) {
          oldest = file;
          time = other;
        }
      }
      Files.deleteIfExists(index(oldest));
      Files.delete(oldest);
      files.remove(oldest);
    }
  }

  private static Path index(Path data) {
    return data.resolveSibling(data.getFileName() + INDEX);
  }
}
