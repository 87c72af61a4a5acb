// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A tmpfs mount that tests can fill or make read-only. Mounting requires root. It is unmounted when
 * the JVM exits.
 */
public final class SmallDisk {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** The allocation unit of tmpfs. */
  private static final int PAGE_BYTES = 4096;

  private final Path directory;
  private final Thread atExit = new Thread(this::unmountLazily, "small-disk-at-exit");

  private SmallDisk(Path directory) {
    this.directory = directory;
  }

  /**
   * Mounts a tmpfs with the given options, or throws an {@link IllegalStateException} with the
   * reason.
   */
  public static SmallDisk mount(Path directory, String options)
      throws IOException, InterruptedException {
    SmallDisk disk = new SmallDisk(Files.createDirectories(directory));
    Command mounted = disk.tryToMount(options);
    if (mounted.exit() != 0) {
      throw new IllegalStateException("no tmpfs can be mounted here: " + mounted.err().strip());
    }
    Runtime.getRuntime().addShutdownHook(disk.atExit);
    return disk;
  }

  /** Returns the mount point. */
  public Path directory() {
    return directory;
  }

  /** Changes the mount options. Remounting read-only fails while a file is open for writing. */
  public void remount(String options) throws IOException, InterruptedException {
    tryToMount("remount," + options).orThrow();
  }

  /** Fills the disk with a file, which {@link #free} deletes. */
  public Path fill() throws IOException {
    Path filler = filler();
    byte[] page = new byte[PAGE_BYTES];
    try (OutputStream out = Files.newOutputStream(filler)) {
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
      var unused = run(List.of("umount", "--lazy", directory.toString()));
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
