// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * The files of submissions that are in progress or were interrupted. Each is named {@code ID@HASH},
 * where HASH is a prefix of the SHA-256 of the tenant's name, so tenants never share an upload.
 * {@link Journal#seal} turns a completed upload into a job.
 *
 * <p>Blocks on disk. Thread-safe, but only one thread at a time may use a given upload.
 */
public final class JobUploads {
  private static final int TENANT_HASH_CHARS = 32;

  private final Path directory;
  private final StaleFiles staleFiles = new StaleFiles();

  JobUploads(Path directory) {
    this.directory = directory;
  }

  Path directory() {
    return directory;
  }

  boolean has(JobId id, String tenant) {
    return Files.exists(file(id, tenant));
  }

  /** Returns the number of complete items received so far. */
  public int itemCount(JobId id, String tenant) throws IOException {
    // The upload may still be written, so it is only read here.
    try (FileChannel channel = FileChannel.open(file(id, tenant))) {
      return ItemsFile.scan(channel, end -> {});
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  /** Opens an upload for appending, and creates it if necessary. */
  public ItemsFile open(JobId id, String tenant) throws IOException {
    return ItemsFile.open(file(id, tenant));
  }

  /** Appends the job's trailer. The upload can then be read and sealed. */
  public JournalEntry complete(Job job, ItemsFile items) throws IOException {
    JournalEntry entry = new JournalEntry(job, items.slices(job.sliceItems()));
    items.end(JobFile.trailer(entry));
    return entry;
  }

  Path file(Job job) {
    return file(job.id(), job.spec().tenant());
  }

  private Path file(JobId id, String tenant) {
    String hash = Digest.sha256(tenant.getBytes(StandardCharsets.UTF_8)).toString();
    return directory.resolve(id.text() + "@" + hash.substring(0, TENANT_HASH_CHARS));
  }

  /** Deletes uploads that this node has seen unchanged for an hour. Call from one thread only. */
  public void deleteStale(long nowNanos) throws IOException {
    List<Path> all = Journal.children(directory);
    for (Path upload : all) {
      if (staleFiles.isOld(upload, nowNanos)) {
        Files.deleteIfExists(upload);
      }
    }
    staleFiles.retain(Set.copyOf(all));
  }
}
