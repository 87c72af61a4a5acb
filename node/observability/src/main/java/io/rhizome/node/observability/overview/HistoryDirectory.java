// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.node.observability.reports.history.HistoryDisk;
import io.rhizome.store.DurableFiles;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Keeps a history in a directory, which the first write creates. Blocks. */
final class HistoryDirectory implements HistoryDisk, AutoCloseable {
  private static final Pattern FILE_NAME = Pattern.compile("([0-9]{1,12})\\.hour");

  private final Path directory;

  /** The file of the last read stays open, because queries read hour by hour. */
  private @Nullable FileChannel reading;

  private long readingHour;

  HistoryDirectory(Path directory) {
    this.directory = directory;
  }

  private Path file(long hour) {
    return directory.resolve(hour + ".hour");
  }

  @Override
  public SortedMap<Long, Integer> sizes() throws IOException {
    SortedMap<Long, Integer> sizes = new TreeMap<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
        for (Path file : files) {
          Matcher name = FILE_NAME.matcher(file.getFileName().toString());
          if (name.matches()) {
            sizes.put(Long.parseLong(name.group(1)), Math.toIntExact(Files.size(file)));
          }
        }
      }
    }
    return sizes;
  }

  @Override
  public synchronized byte[] read(long hour, int offset, int length) throws IOException {
    if (reading == null || readingHour != hour) {
      close();
      reading = FileChannel.open(file(hour));
      readingHour = hour;
    }
    if (length < 0 || length > reading.size() - offset) {
      throw new EOFException(file(hour) + " ends before byte " + ((long) offset + length));
    }
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      if (reading.read(bytes, (long) offset + bytes.position()) < 0) {
        throw new EOFException(file(hour) + " was shortened");
      }
    }
    return bytes.array();
  }

  @Override
  public void write(long hour, int offset, byte[] bytes) throws IOException {
    PrivateDirectory.create(directory);
    try (FileChannel file =
        FileChannel.open(file(hour), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (file.size() < offset) {
        throw new UncheckedIOException(new EOFException(file(hour) + " was shortened or deleted"));
      }
      file.truncate(offset);
      ByteBuffer rest = ByteBuffer.wrap(bytes);
      while (rest.hasRemaining()) {
        file.write(rest, (long) offset + rest.position());
      }
      file.force(false);
    }
    if (offset == 0) {
      DurableFiles.forceDirectory(file(hour));
    }
  }

  @Override
  public void delete(long hour) throws IOException {
    close();
    Files.deleteIfExists(file(hour));
  }

  @Override
  public synchronized void close() throws IOException {
    FileChannel open = reading;
    reading = null;
    if (open != null) {
      open.close();
    }
  }
}
