// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.gpu;

import io.rhizome.node.executor.devices.HostSystem;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Downloads archives with {@code fetch.py}, which prints its own progress and errors.
 *
 * @param python the name or path of the interpreter
 */
record PythonFetcher(String python) implements ArchiveSource.Fetcher {
  static final PythonFetcher ON_PATH = new PythonFetcher(HostSystem.WINDOWS ? "python" : "python3");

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
    ProcessBuilder command =
        new ProcessBuilder(
            python,
            "fetch.py",
            download.registry().name(),
            download.packageName(),
            download.fileName());
    command.environment().put("JAVA_HOME", System.getProperty("java.home"));
    int status =
        run(
            command
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT));
    if (status == UNFIT_PYTHON || status == WINDOWS_PLACEHOLDER) {
      throw new IOException(
          "the download needs %s, 3.10 or newer, with pip; install it with `%s`%s"
              .formatted(python, installCommand(), OR_A_FOLDER));
    }
    if (status != 0) {
      throw new IOException(
          "the download of %s failed with status %d; mend the error above and run the setup again%s"
              .formatted(download.fileName(), status, OR_A_FOLDER));
    }
  }

  private static int run(ProcessBuilder command) throws IOException {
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
      Runtime.getRuntime().removeShutdownHook(stopper);
    }
  }

  private static String installCommand() {
    if (HostSystem.WINDOWS) {
      return "winget install Python.Python.3.13";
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
    return "sudo " + manager + " install python3-pip";
  }
}
