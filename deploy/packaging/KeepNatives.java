// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Deletes debug symbols and the native libraries of other platforms from jars: {@code java
 * KeepNatives.java (JAR DIRECTORY)...}
 *
 * <p>DIRECTORY is the directory in the jar that has the wanted platform's libraries. The
 * directories beside it are deleted. Files beside it stay, because DJL reads its version from them.
 */
final class KeepNatives {
  private KeepNatives() {}

  public static void main(String[] args) throws IOException {
    for (int i = 0; i < args.length; i += 2) {
      try (FileSystem jar = FileSystems.newFileSystem(Path.of(args[i]))) {
        keepOnly(jar.getPath("/", args[i + 1]));
      }
    }
  }

  private static void keepOnly(Path wanted) throws IOException {
    Path platforms = wanted.getParent();
    try (Stream<Path> entries = Files.walk(platforms)) {
      for (Path entry : entries.sorted(Comparator.reverseOrder()).toList()) {
        Path directory = Files.isDirectory(entry) ? entry : entry.getParent();
        boolean foreign = !directory.equals(platforms) && !directory.startsWith(wanted);
        if (foreign || directory.toString().contains(".dSYM")) {
          Files.delete(entry);
        }
      }
    }
  }
}
