// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;

/**
 * An accepted job. Its items are numbered from 0. Immutable.
 *
 * <p>A <em>block</em> is a run of items that may become one request, and a <em>slice</em> is a run
 * of blocks that a node claims together. Most jobs, and all of releases before 0.7, have blocks of
 * one item.
 *
 * @param spec the client's specification
 * @param items the item count, at least 1
 * @param submittedMillis the time of acceptance, in Unix milliseconds
 * @param blockItems the items of each block but the last
 */
public record Job(JobSpec spec, int items, long submittedMillis, int blockItems) {
  /** Every node keeps some bytes of each block in memory. */
  public static final int MAX_BLOCKS = 1_000_000;

  /** A slice of such blocks takes a model of tables about a tenth of a second. */
  public static final int MAX_BLOCK_ITEMS = 1_024;

  public static final int MAX_ITEMS = MAX_BLOCKS * MAX_BLOCK_ITEMS;

  /**
   * The order in which jobs get a site: by priority, then by the time to finish by, then by age.
   */
  public static final Comparator<Job> MOST_URGENT_FIRST =
      Comparator.comparingInt((Job job) -> -job.spec().priority())
          .thenComparing(job -> job.spec().placement().finishBy().orElse(Instant.MAX))
          .thenComparingLong(Job::submittedMillis)
          .thenComparing(Job::id);

  /**
   * Set in the objective's code if a time to finish by follows. Releases before 0.4 leave such a
   * job alone, and read all others as before.
   */
  private static final int TIMED = 0x40;

  /**
   * Set in that code if the size of a block follows. Releases before 0.7 cannot read such a job.
   */
  private static final int IN_BLOCKS = 0x20;

  private static final int MIN_SLICE_BLOCKS = 6;
  public static final int MAX_SLICE_BLOCKS = 16;

  /** A job of so many blocks has a hundred slices. */
  public static final int MANY_BLOCKS = 100 * MIN_SLICE_BLOCKS;

  public Job {
    if (blockItems < 1 || blockItems > MAX_BLOCK_ITEMS) {
      throw new IllegalArgumentException(
          "a block has 1 to " + MAX_BLOCK_ITEMS + " items, not " + blockItems);
    }
    if (items < 1 || items > MAX_BLOCKS * blockItems) {
      throw new IllegalArgumentException(
          "items: a job has 1 to " + MAX_BLOCKS * blockItems + ", not " + items + "; split it");
    }
  }

  /** Creates a job whose items each run alone. */
  public Job(JobSpec spec, int items, long submittedMillis) {
    this(spec, items, submittedMillis, 1);
  }

  public JobId id() {
    return spec.id();
  }

  public int blocks() {
    return (items + blockItems - 1) / blockItems;
  }

  /**
   * Returns the slice size: a thousandth of the blocks, within bounds. If all nodes of a site
   * crash, claimed slices run again, and they should be under 1% of the job. A small job cannot
   * meet that goal with any slice size, so it uses the largest.
   */
  public int sliceBlocks() {
    return blocks() < MANY_BLOCKS
        ? MAX_SLICE_BLOCKS
        : Math.max(MIN_SLICE_BLOCKS, Math.min(MAX_SLICE_BLOCKS, blocks() / 1_000));
  }

  /** Returns the items of each slice but the last. */
  public int sliceItems() {
    return sliceBlocks() * blockItems;
  }

  /** Returns the number of slices. */
  public int slices() {
    return (items + sliceItems() - 1) / sliceItems();
  }

  /** Returns the slice that contains the item. */
  public Slice sliceOf(int item) {
    return slice(item / sliceItems());
  }

  /** Returns a slice by its zero-based number. */
  public Slice slice(int number) {
    int first = Math.multiplyExact(number, sliceItems());
    if (number < 0 || first >= items) {
      throw new IllegalArgumentException("job " + id() + " has no slice " + number);
    }
    return new Slice(id(), number, first, Math.min(sliceItems(), items - first));
  }

  /** Serializes the job for {@link #read}. */
  public void write(DataOutput out) throws IOException {
    out.writeUTF(spec.id().text());
    out.writeUTF(spec.tenant());
    out.writeUTF(spec.model());
    out.writeLong(spec.version());
    out.writeByte(spec.priority());
    out.writeLong(spec.expires().toSeconds());
    out.writeUTF(spec.source().region());
    out.writeUTF(spec.source().site());
    Optional<Instant> finishBy = spec.placement().finishBy();
    out.writeByte(
        spec.placement().objective().code()
            | (finishBy.isPresent() ? TIMED : 0)
            | (blockItems > 1 ? IN_BLOCKS : 0));
    if (finishBy.isPresent()) {
      out.writeLong(finishBy.get().toEpochMilli());
    }
    out.writeUTF(spec.placement().window().map(DailyWindow::toString).orElse(""));
    out.writeBoolean(spec.placement().mains());
    out.writeInt(items);
    out.writeLong(submittedMillis);
    if (blockItems > 1) {
      out.writeInt(blockItems);
    }
  }

  /**
   * Deserializes a job.
   *
   * @throws IllegalArgumentException if a value is invalid
   */
  public static Job read(DataInput in) throws IOException {
    JobId id = new JobId(in.readUTF());
    String tenant = in.readUTF();
    String model = in.readUTF();
    long version = in.readLong();
    int priority = in.readByte();
    Duration expires = Duration.ofSeconds(in.readLong());
    JobSource source = new JobSource(in.readUTF(), in.readUTF());
    int code = in.readByte();
    JobSpec spec =
        new JobSpec(id, tenant, model, version, priority, expires, source, placement(code, in));
    return new Job(spec, in.readInt(), in.readLong(), (code & IN_BLOCKS) == 0 ? 1 : in.readInt());
  }

  private static JobPlacement placement(int code, DataInput in) throws IOException {
    JobPlacement.Objective objective = JobPlacement.Objective.of(code & ~(TIMED | IN_BLOCKS));
    Optional<Instant> finishBy =
        (code & TIMED) == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(in.readLong()));
    String window = in.readUTF();
    return new JobPlacement(
        objective,
        window.isEmpty() ? Optional.empty() : Optional.of(DailyWindow.parse(window)),
        in.readBoolean(),
        finishBy);
  }
}
