// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import io.rhizome.node.base.outbound.IncomingResponse;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Downloads a file and resumes interrupted attempts, including those of earlier runs. Partial data
 * is stored next to the target with the suffix {@code .part}.
 */
final class FileDownload {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_ATTEMPTS_WITHOUT_PROGRESS = 3;
  private static final Pattern CONTENT_RANGE =
      Pattern.compile("(?i)bytes[ =](\\d{1,18})-\\d+/(?:(\\d{1,18})|\\*)");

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
    boolean resumed = complete(address, part);
    boolean right = checksum.matches(part);
    if (!right && resumed) {
      // An earlier run or a server's wrong range may have spoilt the part.
      Files.delete(part);
      complete(address, part);
      right = checksum.matches(part);
    }
    if (!right) {
      Files.delete(part);
      throw new HubException(
          "%s is not the expected file: its checksum is not %s".formatted(address, checksum.hex()));
    }
    DirectoryEntries.move(part, target, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Downloads what the part lacks, and returns whether it consists of several responses. */
  private boolean complete(URI address, Path part) throws IOException {
    int attempts = 0;
    long furthest = 0;
    while (true) {
      long before = sizeOf(part);
      furthest = Math.max(furthest, before);
      try (IncomingResponse response = web.get(address, before)) {
        store(response, before, address, part);
        return before > 0;
      } catch (HubException e) {
        throw e;
      } catch (IOException e) {
        attempts = sizeOf(part) > furthest ? 0 : attempts + 1;
        if (attempts == MAX_ATTEMPTS_WITHOUT_PROGRESS) {
          throw new HubException(
              "%s was interrupted: %s; run the command again to resume"
                  .formatted(address, e.getMessage()));
        }
      }
    }
  }

  private static long sizeOf(Path part) throws IOException {
    return Files.exists(part) ? Files.size(part) : 0;
  }

  private void store(IncomingResponse response, long offset, URI address, Path part)
      throws IOException {
    int status = response.status();
    if (status == 416 && offset > 0) {
      return; // Already complete, or else the checksum will fail.
    }
    if (status != HttpURLConnection.HTTP_OK && status != HttpURLConnection.HTTP_PARTIAL) {
      throw HubErrors.of(address, response);
    }
    // Some servers send a range with the status 200, or another range than was asked for.
    Matcher range = CONTENT_RANGE.matcher(response.header("Content-Range"));
    boolean ranged = range.matches();
    long unranged = status == HttpURLConnection.HTTP_PARTIAL ? offset : 0;
    long arrived = ranged ? Long.parseLong(range.group(1)) : unranged;
    if (arrived > offset) {
      Files.deleteIfExists(part);
      throw new IOException("the server skipped from byte %d to %d".formatted(offset, arrived));
    }
    long length = response.contentLength();
    long total = length < 0 ? 0 : arrived + length;
    if (ranged && range.group(2) != null) {
      total = Long.parseLong(range.group(2));
    }
    try (FileChannel file =
        FileChannel.open(part, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      OutputStream out = Channels.newOutputStream(file.truncate(arrived).position(arrived));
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
