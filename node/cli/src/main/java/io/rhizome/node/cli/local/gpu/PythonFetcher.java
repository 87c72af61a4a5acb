// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.executor.devices.HostSystem;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Downloads archives with {@code fetch.py}, which prints its own progress and errors.
 *
 * @param pythons the interpreters to try in turn, because a system's default may be too old
 */
record PythonFetcher(List<String> pythons) implements ArchiveSource.Fetcher {
  static final PythonFetcher ON_PATH =
      new PythonFetcher(
          List.of(
              "python3",
              "python",
              "python3.15",
              "python3.14",
              "python3.13",
              "python3.12",
              "python3.11"));

  /** The script's exit status if pip is missing, or if Python is too old. */
  private static final int UNFIT_PYTHON = 3;

  /** The exit status of the placeholder that Windows has until Python is installed. */
  private static final int WINDOWS_PLACEHOLDER = 9009;

  private static final String OR_A_FOLDER =
      "; or run `rhizome gpu setup --save FOLDER` on another machine, and give --from FOLDER here";

  @Override
  public void fetch(Download download, Path directory) throws IOException {
    try (InputStream script =
        Objects.requireNonNull(PythonFetcher.class.getResourceAsStream("/gpu/fetch.py"))) {
      Files.copy(script, directory.resolve("fetch.py"), StandardCopyOption.REPLACE_EXISTING);
    }
    for (String python : pythons) {
      int status = run(python, download, directory);
      if (status == 0) {
        return;
      }
      if (status != UNFIT_PYTHON && status != WINDOWS_PLACEHOLDER) {
        throw new IOException(
            "the download of %s failed with status %d; fix the error above and run the setup again%s"
                .formatted(download.fileName(), status, OR_A_FOLDER));
      }
    }
    throw new IOException(
        "the download needs Python 3.10 or newer with pip; install it with `%s`%s"
            .formatted(installCommand(), OR_A_FOLDER));
  }

  private static int run(String python, Download download, Path directory) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
                python,
                "fetch.py",
                download.registry().name(),
                download.packageName(),
                download.fileName())
            .directory(directory.toFile())
            .redirectOutput(ProcessBuilder.Redirect.INHERIT)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    command.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process;
    try {
      process = command.start();
    } catch (IOException notInstalled) {
      return UNFIT_PYTHON;
    }
    Runnable stop =
        () -> {
          process.descendants().forEach(ProcessHandle::destroy);
          process.destroy();
        };
    Thread stopper = new Thread(stop);
    Runtime.getRuntime().addShutdownHook(stopper);
    try {
      process.getOutputStream().close();
      return process.waitFor();
    } catch (InterruptedException e) {
      stop.run();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the download was interrupted");
    } finally {
      try {
        Runtime.getRuntime().removeShutdownHook(stopper);
      } catch (IllegalStateException shuttingDown) {
        // The hook has ended the download.
      }
    }
  }

  private static String installCommand() {
    if (HostSystem.WINDOWS) {
      return "winget install Python.Python.3.15";
    }
    if (HostSystem.MAC) {
      return "brew install python";
    }
    if (Files.exists(Path.of("/usr/bin/pacman"))) {
      return "sudo pacman -S python-pip";
    }
    String manager =
        Stream.of("dnf", "zypper")
            .filter(name -> Files.exists(Path.of("/usr/bin", name)))
            .findFirst()
            .orElse("apt");
    // The default Python of RHEL 9 and its clones is 3.9.
    boolean older = Files.exists(Path.of("/usr/bin/python3.9")) && manager.equals("dnf");
    return "sudo " + manager + " install " + (older ? "python3.12-pip" : "python3-pip");
  }
}
