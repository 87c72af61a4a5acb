// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The client interface to a site's jobs, identical on every node of the site. Calls block, so they
 * must not run on an event loop. They fail with {@code UNAVAILABLE} in a minority partition, and
 * with {@code NOT_FOUND} for an unknown id. Thread-safe.
 */
public interface Jobs {
  /** The longest time for which a call waits for the site's store to open. */
  Duration OPENING_LIMIT = Duration.ofMinutes(1);

  /** Resolves a tenant's job name to the id that the other methods expect. Does not block. */
  JobId resolveId(String tenant, JobId name);

  /**
   * Starts a submission, or resumes one that was interrupted on this node.
   *
   * @param firstItem the index of the first item to be sent; at most {@link #uploaded}
   * @throws JobException {@code CONFLICT} if another job or a running submission has the id; {@code
   *     FORBIDDEN} if policy forbids storing the items here; {@code FULL} if no space is left
   */
  Upload upload(JobSpec spec, int firstItem) throws JobException;

  /**
   * Starts a submission that stores nothing. Its {@link Upload#accept} runs a few of the items to
   * measure them, and returns the estimate.
   */
  Upload dryRun(JobSpec spec) throws JobException;

  /**
   * Returns the site's time, on which a time to finish by counts. Opens a closed store, because the
   * nodes compare their clocks only while it is open.
   */
  Instant now();

  /** Begins to open a closed store, because a submission follows soon. Does not block. */
  default void expectUpload() {}

  /** Returns the item count of an interrupted submission on this node, or of the accepted job. */
  int uploaded(JobId id, String tenant) throws JobException;

  /** All jobs, ordered by id; one that another node has just accepted may still be missing. */
  List<JobStatus> list() throws JobException;

  JobStatus status(JobId id) throws JobException;

  /**
   * Returns existing results in item order. To bound memory, a large result is returned alone, and
   * others may end early, at the latest after {@link ResultPages#PAGE_BYTES}.
   *
   * @param first the index of the first item
   * @param limit the number of items to scan, including those without a result
   */
  List<ItemResult> results(JobId id, int first, int limit) throws JobException;

  /**
   * Returns up to {@code most} leading bytes of each of 1 to {@code count} items from {@code first}
   * on. Returns no item if this node cannot read them now.
   */
  List<byte[]> itemStarts(JobId id, int first, int count, int most);

  /** Cancels the items that have not run. Existing results are kept. */
  JobStatus cancel(JobId id) throws JobException;

  /** Runs failed and cancelled items again. */
  JobStatus retry(JobId id) throws JobException;

  /** A submission in progress. Not thread-safe. */
  interface Upload extends AutoCloseable {
    /**
     * Appends an item.
     *
     * @param item an encoded {@code ModelInferRequest}; its model name is ignored
     * @throws JobException {@code FULL} if no space is left; {@code TOO_LARGE} if the item or the
     *     job exceeds a limit
     */
    void add(byte[] item) throws JobException;

    /** Writes the added items, so that {@link #uploaded} counts them. Fails like {@link #add}. */
    default void flush() throws JobException {}

    /**
     * Completes the submission. The job is accepted once a majority of the site has forced it to
     * disk. On failure, the received items are kept for a retry.
     */
    JobStatus accept() throws JobException;

    /** Keeps the received items for resumption. Harmless after {@link #accept}. */
    @Override
    void close();
  }
}
