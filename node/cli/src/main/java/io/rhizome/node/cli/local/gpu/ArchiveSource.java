// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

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
        if (!download.matches(file)) {
          throw new IOException(
              "%s is %s; fill the folder with `rhizome gpu setup --save`, or fetch it from %s"
                  .formatted(
                      file,
                      Files.exists(file) ? "not the expected file" : "missing",
                      download.registry().title));
        }
        files.add(file);
      }
      return files;
    };
  }

  /** Saves an archive under its name in a directory, where it may keep other files too. */
  @FunctionalInterface
  interface Fetcher {
    void fetch(Download download, Path directory) throws IOException;
  }

  /** Downloads the archives into a folder. Keeps those that an earlier run has completed. */
  static ArchiveSource ofRegistries(Path folder, Fetcher fetcher) {
    return downloads -> {
      Path scratch = folder.resolve("unfinished").toAbsolutePath();
      List<Path> files = new ArrayList<>();
      FileTrees.delete(scratch);
      try {
        for (Download download : downloads) {
          Path file = folder.resolve(download.fileName());
          if (!download.matches(file)) {
            fetcher.fetch(download, Files.createDirectories(scratch));
            Path fetched = scratch.resolve(download.fileName());
            if (!download.matches(fetched)) {
              throw new IOException(
                  "the download of %s is not the expected file; check this machine's mirror of %s"
                      .formatted(download.fileName(), download.registry().title));
            }
            DirectoryEntries.move(fetched, file, StandardCopyOption.REPLACE_EXISTING);
          }
          files.add(file);
        }
      } finally {
        FileTrees.delete(scratch);
      }
      return files;
    };
  }
}
