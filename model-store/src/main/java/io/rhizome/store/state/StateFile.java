// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.state;

import io.rhizome.store.NewerFormatException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A small file that is replaced as a whole, and outlasts a power cut and damage.
 *
 * <ul>
 *   <li>The file is kept twice. {@code NAME} has the plain content, which people read. {@code
 *       .NAME.checked} has a version, a checksum and the content, and takes precedence.
 *   <li>A read repairs a copy that is missing or damaged from the other one. If both are
 *       unreadable, the {@link StateFormat} says what happens.
 *   <li>Both copies are on disk when {@link #write} returns. Only the node's user can read them.
 * </ul>
 *
 * <p>Thread-safe. All methods but {@link #path} block.
 *
 * @param <T> the file's value
 */
public final class StateFile<T> {
  private final StateDisk disk;
  private final Path path;
  private final StateFormat<T> format;

  StateFile(StateDisk disk, Path path, StateFormat<T> format) {
    this.disk = disk;
    this.path = path;
    this.format = format;
  }

  /** The path of the plain copy. */
  public Path path() {
    return path;
  }

  /**
   * Returns the value; empty if the file was never written, or is lost.
   *
   * @throws UnreadableStateException if a guarded file is lost
   * @throws UncheckedIOException if the file belongs to another user
   */
  public Optional<T> read() {
    synchronized (disk.lockOf(path)) {
      Optional<StateDisk.Write> waiting = disk.waiting(path);
      if (waiting.isPresent()) {
        return Optional.of(decodeOwn(waiting.get()));
      }
      StoredCopies copies = disk.read(path);
      if (copies.exist()) {
        return read(copies);
      }
      noteLoss(StateDisk.asideOf(path));
      return Optional.empty();
    }
  }

  private T decodeOwn(StateDisk.Write write) {
    try {
      return format.codec.decoder().decode(write.content);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "the decoder of " + path + " does not read what was written", e);
    }
  }

  private Optional<T> read(StoredCopies copies) {
    byte[] content = copies.content().orElse(null);
    if (content == null) {
      return onLost("it is damaged", false);
    }
    T value;
    try {
      NewerFormatException.refuseAbove(format.version, copies.version());
      value = format.codec.decoder().decode(content);
    } catch (NewerFormatException e) {
      return onLost(String.valueOf(e.getMessage()), true);
    } catch (IOException | RuntimeException e) {
      // The decoder's message may quote a secret.
      return onLost("it is damaged", false);
    }
    if (!copies.areWhole()) {
      if (!copies.isOnlyPlain()) {
        disk.warn("one copy of " + path + " was damaged or out of date; the other one replaces it");
      }
      disk.writeEventually(new StateDisk.Write(path, format, content));
    }
    return Optional.of(value);
  }

  private Optional<T> onLost(String why, boolean newer) {
    String fault = path + " cannot be read: " + why;
    if (format.recovery == StateFormat.Recovery.GUARDED) {
      throw new UnreadableStateException(fault, newer);
    }
    Path remains = disk.setAside(path);
    disk.warn(
        "%s. It is kept as %s, and %s"
            .formatted(fault, remains.getFileName(), format.recovery.consequence));
    noteLoss(remains);
    return Optional.empty();
  }

  private void noteLoss(Path remains) {
    if (format.recovery == StateFormat.Recovery.REPORTED && Files.exists(remains)) {
      disk.onLost(new LostFile(path, remains, format.remedy));
    }
  }

  /**
   * Replaces the value. Use it for whatever is acknowledged to someone.
   *
   * @throws IOException if the disk does not take it; the message names the file
   */
  public void write(T value) throws IOException {
    disk.write(new StateDisk.Write(path, format, format.codec.encoder().encode(value)));
  }

  /**
   * Like {@link #write}, but if the disk does not take the value, it waits in memory until {@link
   * StateDirectory#retry} succeeds. Reads return it meanwhile.
   */
  public void writeEventually(T value) {
    try {
      disk.writeEventually(new StateDisk.Write(path, format, format.codec.encoder().encode(value)));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot encode " + path, e);
    }
  }

  /** Deletes both copies, if they exist. */
  public void delete() throws IOException {
    disk.delete(path);
  }

  /** The path, for messages. */
  @Override
  public String toString() {
    return path.toString();
  }
}
