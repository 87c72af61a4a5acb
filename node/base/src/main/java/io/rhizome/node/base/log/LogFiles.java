// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * The two files of a node's log. A full file replaces the one before it. On a sealed node, each
 * line is sealed and written in Base64. Blocks on disk; not thread-safe.
 *
 * <p>Logback's rolling appender does not serve here: it never starts if the disk is read-only at
 * first, and it would take the last free bytes, which the node needs for its state.
 */
public final class LogFiles {
  /** The name of the files' directory in that of the node. */
  public static final String DIRECTORY = "log";

  static final int MAX_FILE_BYTES = 1 << 20;

  /** Leaves the room that the reserves of the state files and of a voter's log release. */
  private static final long MIN_FREE_BYTES = 16 << 20;

  /** Enough for {@link RecentLines}, also in the longer form of a sealed node. */
  private static final int READ_BYTES = 2 * RecentLines.MAX_CHARS;

  private final Path data;
  private final Path newer;
  private final Path older;
  private final DiskSeal seal;

  /** False until a write has succeeded, because a crash or a failure may have cut the last line. */
  private boolean atLineStart;

  /** Refers to the files in a node's directory, without opening them. */
  public LogFiles(Path data, DiskSeal seal) {
    this.data = data;
    this.newer = data.resolve(DIRECTORY).resolve("node.log");
    this.older = newer.resolveSibling("node.log.1");
    this.seal = seal;
  }

  /** Returns the last lines, without those that the seal does not open. */
  public List<String> readEnd() throws IOException {
    String end = readEnd(newer, READ_BYTES);
    String before = size(newer) < READ_BYTES ? readEnd(older, READ_BYTES - size(newer)) : "";
    RecentLines lines = new RecentLines();
    (before + "\n" + end)
        .lines()
        .filter(stored -> !stored.isEmpty())
        .forEach(stored -> open(stored).ifPresent(lines::add));
    return lines.from(0);
  }

  /** Returns the whole lines among a file's last bytes. */
  private static String readEnd(Path file, long bytes) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      long skipped = in.skip(Math.max(0, size(file) - bytes));
      String text = new String(in.readNBytes((int) bytes), UTF_8);
      return skipped == 0 ? text : text.substring(text.indexOf('\n') + 1);
    } catch (NoSuchFileException e) {
      return "";
    }
  }

  private Optional<String> open(String stored) {
    if (stored.contains(" ")) {
      return Optional.of(stored);
    }
    try {
      byte[] sealed = Base64.getDecoder().decode(stored);
      return DiskSeal.isSealed(sealed)
          ? Optional.of(new String(seal.open(sealed, newer), UTF_8))
          : Optional.empty();
    } catch (IllegalArgumentException | ConfigException damaged) {
      return Optional.empty();
    }
  }

  /** Appends lines. They outlast the process at once, but are not forced to the disk. */
  void append(List<String> lines) throws IOException {
    if (data.toFile().getUsableSpace() < MIN_FREE_BYTES || !Files.isWritable(data)) {
      throw new IOException("the disk is nearly full, or read-only");
    }
    StringBuilder text = new StringBuilder(atLineStart || size(newer) == 0 ? "" : "\n");
    lines.forEach(line -> text.append(stored(line)).append('\n'));
    byte[] bytes = text.toString().getBytes(UTF_8);
    atLineStart = false;
    if (size(newer) == 0) {
      PrivateDirectory.create(data.resolve(DIRECTORY));
    } else if (size(newer) + bytes.length > MAX_FILE_BYTES) {
      DirectoryEntries.move(newer, older, StandardCopyOption.REPLACE_EXISTING);
    }
    Files.write(newer, bytes, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    atLineStart = true;
  }

  /** Deletes both files. The directory may be a mount point, or hold an operator's files too. */
  public void delete() throws IOException {
    for (Path file : List.of(older, newer)) {
      if (Files.isRegularFile(file)) {
        Files.delete(file);
      }
    }
  }

  private String stored(String line) {
    return seal.hasKey()
        ? Base64.getEncoder().encodeToString(seal.seal(line.getBytes(UTF_8)))
        : line;
  }

  /** The time of the last write; 0 if there was none. */
  long writtenMillis() {
    return newer.toFile().lastModified();
  }

  private static long size(Path file) {
    return file.toFile().length();
  }
}
