// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.gpu;

import io.rhizome.node.cli.hub.HubClient;
import io.rhizome.node.cli.output.TransferDisplay;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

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
                      download.address()));
        }
        files.add(file);
      }
      return files;
    };
  }

  /** Downloads the archives into a folder, and resumes those of an earlier run. */
  static ArchiveSource ofWeb(Path folder, PrintWriter err) {
    return downloads -> {
      // No variable of a model hub applies, so no token is sent.
      HubClient web = HubClient.of(Map.of(), "", err::println);
      TransferDisplay display = TransferDisplay.on(err, "");
      long totalBytes = downloads.stream().mapToLong(Download::bytes).sum();
      long doneBytes = 0;
      List<Path> files = new ArrayList<>();
      for (Download download : downloads) {
        long before = doneBytes;
        files.add(
            web.fetch(
                download.address(),
                download.checksum(),
                folder,
                (bytes, total) -> display.sent(before + bytes, totalBytes)));
        doneBytes += download.bytes();
      }
      return files;
    };
  }
}
