// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import io.rhizome.node.base.outbound.IncomingResponse;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * Downloads a file and resumes interrupted attempts, including those of earlier runs. Partial data
 * is stored next to the target with the suffix {@code .part}.
 */
final class FileDownload {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_ATTEMPTS_WITHOUT_PROGRESS = 3;

  private final HubRequests web;
  private final Progress progress;

  FileDownload(HubRequests web, Progress progress) {
    this.web = web;
    this.progress = progress;
  }

  /** Fetches a file unless it is there; {@link HubException} if its content is not as expected. */
  void fetch(URI address, Path target, Checksum checksum) throws IOException {
    if (Files.exists(target) && checksum.matches(target)) {
      return;
    }
    Path part = target.resolveSibling(target.getFileName() + ".part");
    int attempts = 0;
    while (true) {
      long before = Files.exists(part) ? Files.size(part) : 0;
      try (IncomingResponse response = web.get(address, before)) {
        store(response, before, address, part);
        break;
      } catch (HubException e) {
        throw e;
      } catch (IOException e) {
        attempts = Files.exists(part) && Files.size(part) > before ? 0 : attempts + 1;
        if (attempts == MAX_ATTEMPTS_WITHOUT_PROGRESS) {
          throw new HubException(
              "%s was interrupted: %s; run the command again to resume"
                  .formatted(address, e.getMessage()));
        }
      }
    }
    if (!checksum.matches(part)) {
      Files.delete(part);
      throw new HubException(
          "%s is not the expected file: its checksum is not %s".formatted(address, checksum.hex()));
    }
    DirectoryEntries.move(part, target, StandardCopyOption.REPLACE_EXISTING);
  }

  private void store(IncomingResponse response, long offset, URI address, Path part)
      throws IOException {
    int status = response.status();
    if (status == 416) {
      return; // Already complete, or else the checksum will fail.
    }
    if (status != HttpURLConnection.HTTP_OK && status != HttpURLConnection.HTTP_PARTIAL) {
      throw HubErrors.of(address, response);
    }
    boolean resumed = status == HttpURLConnection.HTTP_PARTIAL;
    long arrived = resumed ? offset : 0;
    long length = response.contentLength();
    long total = length < 0 ? 0 : arrived + length;
    StandardOpenOption mode =
        resumed ? StandardOpenOption.APPEND : StandardOpenOption.TRUNCATE_EXISTING;
    try (OutputStream out = Files.newOutputStream(part, StandardOpenOption.CREATE, mode)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = response.read(buffer); read >= 0; read = response.read(buffer)) {
        out.write(buffer, 0, read);
        arrived += read;
        progress.arrived(arrived, total);
      }
    }
    if (total > 0 && arrived < total) {
      throw new IOException("%d of %d bytes arrived".formatted(arrived, total));
    }
  }
}
