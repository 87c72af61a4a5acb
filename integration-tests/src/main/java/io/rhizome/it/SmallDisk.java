// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A small file system that tests can fill or make read-only: a tmpfs, or an ext4 in a file, which
 * can also fail. Mounting requires root. It is unmounted when the JVM exits.
 */
public final class SmallDisk {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** The allocation unit of tmpfs. */
  private static final int PAGE_BYTES = 4096;

  private static final String MKFS = "/sbin/mkfs.ext4";

  private final Path directory;

  /** The file that holds the ext4; null for a tmpfs. */
  private final @Nullable Path image;

  private final Thread atExit = new Thread(this::unmountLazily, "small-disk-at-exit");

  private SmallDisk(Path directory, @Nullable Path image) {
    this.directory = directory;
    this.image = image;
  }

  /**
   * Mounts a tmpfs with the given options, or throws an {@link IllegalStateException} with the
   * reason.
   */
  public static SmallDisk mount(Path directory, String options)
      throws IOException, InterruptedException {
    SmallDisk disk = new SmallDisk(Files.createDirectories(directory), null);
    Command mounted = disk.tryToMount(options);
    if (mounted.exit() != 0) {
      throw new IllegalStateException("no tmpfs can be mounted here: " + mounted.err().strip());
    }
    Runtime.getRuntime().addShutdownHook(disk.atExit);
    return disk;
  }

  /** Returns the prerequisite of {@link #mountExt4} that is missing, if any. */
  public static Optional<String> missingForExt4() {
    return Files.isExecutable(Path.of(MKFS)) && Files.isWritable(Path.of("/dev/loop-control"))
        ? Optional.empty()
        : Optional.of("a disk that can fail needs root, loop devices and e2fsprogs");
  }

  /** Covers a directory with an ext4 that has a copy of its files. The image lies next to it. */
  public static SmallDisk mountExt4(Path directory, int megabytes)
      throws IOException, InterruptedException {
    Path image = directory.resolveSibling(directory.getFileName() + ".ext4");
    Set<PosixFilePermission> mode = Files.getPosixFilePermissions(directory);
    run(List.of(MKFS, "-q", "-m0", "-d", directory.toString(), image.toString(), megabytes + "M"))
        .orThrow();
    SmallDisk disk = new SmallDisk(directory, image);
    disk.mountImage();
    Runtime.getRuntime().addShutdownHook(disk.atExit);
    Files.setPosixFilePermissions(directory, mode);
    return disk;
  }

  private void mountImage() throws IOException, InterruptedException {
    String file = Objects.requireNonNull(image, "a tmpfs has no image").toString();
    run(List.of("mount", "-o", "loop,errors=remount-ro", file, directory.toString())).orThrow();
  }

  /**
   * Lets an ext4 fail, as after an error of its device: all writes are refused, also those to open
   * files, and what was not synced never reaches the disk.
   */
  public void abort() throws IOException, InterruptedException {
    run(List.of("mount", "-o", "remount,abort", directory.toString())).orThrow();
  }

  /** Mounts an aborted ext4 anew, with what was synced. It must no longer be in use. */
  public void repair() throws IOException, InterruptedException {
    // Another thread may read a file for a moment.
    Awaitility.await("the unmounting of " + directory)
        .atMost(LIMIT)
        .until(() -> run(List.of("umount", directory.toString())).exit() == 0);
    mountImage();
  }

  /** Returns the mount point. */
  public Path directory() {
    return directory;
  }

  /**
   * Changes the options of a tmpfs. Remounting read-only fails while a file is open for writing.
   */
  public void remount(String options) throws IOException, InterruptedException {
    tryToMount("remount," + options).orThrow();
  }

  /** Fills the disk with a file, which {@link #free} deletes. */
  public Path fill() throws IOException, InterruptedException {
    Path filler = filler();
    if (image != null) {
      // Saves writing most of the bytes. It keeps what it got if the disk is full before its end.
      long bytes = Files.getFileStore(directory).getUsableSpace();
      var _ = run(List.of("fallocate", "-l", String.valueOf(bytes), filler.toString()));
    }
    byte[] page = new byte[PAGE_BYTES];
    try (OutputStream out =
        Files.newOutputStream(filler, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      while (true) {
        out.write(page);
      }
    } catch (IOException e) {
      if (!String.valueOf(e.getMessage()).contains("No space left on device")) {
        throw e;
      }
    }
    return filler;
  }

  /** Deletes the file written by {@link #fill}. */
  public void free() throws IOException {
    Files.deleteIfExists(filler());
  }

  private Path filler() {
    return directory.resolve("filler");
  }

  /** Unmounts the disk, which must no longer be in use. */
  public void unmount() throws IOException, InterruptedException {
    Runtime.getRuntime().removeShutdownHook(atExit);
    run(List.of("umount", directory.toString())).orThrow();
  }

  private void unmountLazily() {
    try {
      var _ = run(List.of("umount", "--lazy", directory.toString()));
    } catch (IOException e) {
      System.err.println(directory + " stays mounted: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Command tryToMount(String options) throws IOException, InterruptedException {
    return run(List.of("mount", "-t", "tmpfs", "-o", options, "tmpfs", directory.toString()));
  }

  private static Command run(List<String> words) throws IOException, InterruptedException {
    return Command.run(Path.of("."), LIMIT, words);
  }
}
