// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.List;

/**
 * Pages through a job's results in item order. The page size starts at one and doubles. A large
 * result is a page of its own. Blocks. Not thread-safe.
 */
public final class ResultPages {
  /** A page of small results ends with the one that reaches this size. */
  public static final int PAGE_BYTES = 1 << 20;

  private static final int PAGE_ITEMS = Job.MAX_SLICE_BLOCKS * Job.MAX_BLOCK_ITEMS;

  /** Finding an item takes a scan of its slice, so the starts of some more are read with it. */
  private static final int STARTS_PER_SCAN = 64;

  /** Twice the size of a large response, which may be copied from a peer. */
  private static final long LARGE_BYTES = 32 << 20;

  private final Jobs jobs;
  private final JobId job;
  private final int end;
  private final boolean failedOnly;
  private int next;
  private int wanted = 1;
  private boolean begun;
  private boolean large;
  private List<byte[]> starts = List.of();
  private int firstStart;

  /**
   * Reads the results of the items [first, end).
   *
   * @param failedOnly whether to return only errors
   */
  public ResultPages(Jobs jobs, JobId job, int first, int end, boolean failedOnly) {
    this.jobs = jobs;
    this.job = job;
    this.next = first;
    this.end = end;
    this.failedOnly = failedOnly;
  }

  public boolean ended() {
    return next >= end;
  }

  /**
   * Estimates the memory of the next page. Assumes a large result at the start, and once one was
   * seen.
   */
  public long mostBytes() {
    return begun && !large ? PAGE_BYTES + ItemResult.MAX_INLINE_BYTES : LARGE_BYTES;
  }

  /** Returns up to {@code most} leading bytes of a result's input item. */
  public byte[] itemStart(ItemResult result, int most) {
    if (result.item() < firstStart || result.item() >= firstStart + starts.size()) {
      firstStart = result.item();
      starts = jobs.itemStarts(job, firstStart, STARTS_PER_SCAN, most);
    }
    return starts.isEmpty() ? new byte[0] : starts.get(result.item() - firstStart);
  }

  /** Returns up to {@value #PAGE_ITEMS} results. A page may be empty before the end. */
  public List<ItemResult> next() throws JobException {
    if (ended()) {
      return List.of();
    }
    int count = Math.min(wanted, end - next);
    List<ItemResult> page = jobs.results(job, next, count);
    boolean alone = page.stream().anyMatch(ItemResult::isLarge);
    next = page.isEmpty() ? next + count : page.get(page.size() - 1).item() + 1;
    wanted = alone ? 1 : Math.min(2 * wanted, PAGE_ITEMS);
    begun |= !page.isEmpty();
    large |= alone;
    return failedOnly ? page.stream().filter(ItemResult::failed).toList() : page;
  }
}
