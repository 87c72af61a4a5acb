// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.io.File;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** The operating system of this machine, and where it keeps programs. */
public final class HostSystem {
  public static final boolean WINDOWS = System.getProperty("os.name").startsWith("Windows");
  public static final boolean MAC = System.getProperty("os.name").startsWith("Mac");
  public static final boolean ARM = System.getProperty("os.arch").equals("aarch64");

  private HostSystem() {}

  /** Returns the paths that a program would have in the directories of the {@code PATH}. */
  public static Stream<Path> onPath(String program, Map<String, String> environment) {
    // Windows spells the variable "Path", and allows quotes around a directory.
    return environment.entrySet().stream()
        .filter(e -> WINDOWS ? e.getKey().equalsIgnoreCase("PATH") : e.getKey().equals("PATH"))
        .flatMap(path -> Stream.of(path.getValue().split(File.pathSeparator, -1)))
        .filter(directory -> !directory.isEmpty())
        .flatMap(directory ->
            WINDOWS
                ? pathIfValid(directory.replace("\"", "").strip(), program + ".exe")
                : pathIfValid(directory, program));
  }

  /** Skips a malformed entry, such as two folders without a semicolon, as the system does. */
  private static Stream<Path> pathIfValid(String directory, String file) {
    try {
      return Stream.of(Path.of(directory, file));
    } catch (InvalidPathException e) {
      return Stream.empty();
    }
  }
}
