// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.gpu;

import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Supplies archives whose digests it has verified. */
interface ArchiveSource {
  /** Returns the files, in the order of the downloads. */
  List<Path> get(List<Download> downloads) throws IOException;

  /** Takes the archives from a folder that {@code gpu setup --save} has filled. */
  static ArchiveSource ofFolder(Path folder) {
    return downloads -> {
      List<Path> files = new ArrayList<>();
      for (Download download : downloads) {
        Path file = folder.resolve(download.fileName());
        if (!Files.exists(file) || !download.checksum().matches(file)) {
          throw new IOException(
              "%s is %s; fill the folder with `rhizome gpu setup --save`, or fetch %s"
                  .formatted(
                      file,
                      Files.exists(file) ? "not the expected file" : "missing",
                      download.packageName()));
        }
        files.add(file);
      }
      return files;
    };
  }

  /** Runs a client's command to its end. */
  @FunctionalInterface
  interface Runner {
    void run(List<String> command) throws IOException;
  }

  /** Downloads the archives into a folder. Keeps those that an earlier run has completed. */
  static ArchiveSource ofClients(Path folder, Runner runner) {
    return downloads -> {
      Path scratch = folder.resolve("unfinished").toAbsolutePath();
      for (PackageClient client : PackageClient.values()) {
        List<Download> missing = new ArrayList<>();
        for (Download download : downloads) {
          Path file = folder.resolve(download.fileName());
          if (download.client() == client
              && !(Files.exists(file) && download.checksum().matches(file))) {
            missing.add(download);
          }
        }
        for (List<Download> batch : client.batches(missing)) {
          FileTrees.delete(scratch);
          try {
            runner.run(client.command(batch, Files.createDirectories(scratch)));
            moveArchives(batch, scratch, folder);
          } finally {
            FileTrees.delete(scratch);
          }
        }
      }
      return ofFolder(folder).get(downloads);
    };
  }

  private static void moveArchives(List<Download> downloads, Path from, Path to)
      throws IOException {
    List<String> names = downloads.stream().map(Download::fileName).toList();
    List<Path> found;
    try (Stream<Path> files = Files.walk(from)) {
      found = files.filter(file -> names.contains(file.getFileName().toString())).toList();
    }
    for (Path file : found) {
      Files.move(file, to.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
    }
  }
}
