// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.gpu;

import io.rhizome.node.executor.devices.HostSystem;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A program that downloads published packages. The user's mirrors and proxies apply to it. */
enum PackageClient {
  PIP,
  MAVEN,
  MICROMAMBA;

  String title() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Groups downloads into commands. micromamba reads its whole index for each command. */
  List<List<Download>> batches(List<Download> downloads) {
    return this == MICROMAMBA && !downloads.isEmpty()
        ? List.of(downloads)
        : downloads.stream().map(List::of).toList();
  }

  /** Returns the command that saves a batch somewhere below a directory, and installs nothing. */
  List<String> command(List<Download> batch, Path directory) {
    Download first = batch.get(0);
    return switch (this) {
      case PIP ->
          List.of(
              HostSystem.WINDOWS ? "python" : "python3",
              "-m",
              "pip",
              "download",
              "--disable-pip-version-check",
              "--no-deps",
              "--no-cache-dir",
              "--python-version=3.11",
              "--platform=" + wheelPlatform(first.fileName()),
              "--dest=" + directory,
              first.packageName());
      case MAVEN ->
          List.of(
              HostSystem.WINDOWS ? "mvn.cmd" : "mvn",
              "-B",
              "-q",
              "-N",
              "dependency:copy",
              "-Dartifact=" + first.packageName(),
              "-DoutputDirectory=" + directory);
      case MICROMAMBA -> {
        List<String> words =
            new ArrayList<>(
                List.of(
                    "micromamba",
                    "create",
                    "--yes",
                    "--quiet",
                    "--download-only",
                    "--no-deps",
                    "--platform=linux-64",
                    "--channel=conda-forge",
                    "--root-prefix=" + directory,
                    "--prefix=" + directory.resolve("unused")));
        batch.forEach(download -> words.add(download.packageName()));
        yield words;
      }
    };
  }

  /** Returns the first platform tag in a wheel's name. */
  private static String wheelPlatform(String fileName) {
    String tags = fileName.substring(fileName.lastIndexOf('-') + 1);
    return tags.substring(0, tags.indexOf('.'));
  }

  /** Runs a client, which prints its own progress and errors. */
  static void run(List<String> command) throws IOException {
    String remedy =
        "; or run `rhizome gpu setup --save FOLDER` on another machine, and give --from FOLDER here";
    Process process;
    try {
      process = new ProcessBuilder(command).inheritIO().start();
    } catch (IOException e) {
      throw new IOException(
          "the download needs " + command.get(0) + " on the PATH; install it" + remedy, e);
    }
    try {
      if (process.waitFor() != 0) {
        throw new IOException(
            "the download with " + command.get(0) + " failed; mend what it printed" + remedy);
      }
    } catch (InterruptedException e) {
      process.destroy();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the download was interrupted");
    }
  }
}
