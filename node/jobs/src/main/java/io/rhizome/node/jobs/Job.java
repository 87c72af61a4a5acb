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
 * @param spec the client's specification
 * @param items the item count, 1 to {@value #MAX_ITEMS}
 * @param submittedMillis the time of acceptance, in Unix milliseconds
 */
public record Job(JobSpec spec, int items, long submittedMillis) {
  public static final int MAX_ITEMS = 1_000_000;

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

  private static final int MIN_SLICE_ITEMS = 6;
  private static final int MAX_SLICE_ITEMS = 16;

  public Job {
    if (items < 1 || items > MAX_ITEMS) {
      throw new IllegalArgumentException(
          "items: a job has 1 to " + MAX_ITEMS + ", not " + items + "; split it");
    }
  }

  public JobId id() {
    return spec.id();
  }

  /**
   * Returns the slice size: a thousandth of the items, within bounds. If all nodes of a site crash,
   * claimed slices run again, and they should be under 1% of the job. A small job cannot meet that
   * goal with any slice size, so it uses the largest.
   */
  public int sliceItems() {
    return items < 100 * MIN_SLICE_ITEMS
        ? MAX_SLICE_ITEMS
        : Math.max(MIN_SLICE_ITEMS, Math.min(MAX_SLICE_ITEMS, items / 1_000));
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
    out.writeByte(spec.placement().objective().code() | (finishBy.isPresent() ? TIMED : 0));
    if (finishBy.isPresent()) {
      out.writeLong(finishBy.get().toEpochMilli());
    }
    out.writeUTF(spec.placement().window().map(DailyWindow::toString).orElse(""));
    out.writeBoolean(spec.placement().mains());
    out.writeInt(items);
    out.writeLong(submittedMillis);
  }

  /**
   * Deserializes a job.
   *
   * @throws IllegalArgumentException if a value is invalid
   */
  public static Job read(DataInput in) throws IOException {
    JobSpec spec =
        new JobSpec(
            new JobId(in.readUTF()),
            in.readUTF(),
            in.readUTF(),
            in.readLong(),
            in.readByte(),
            Duration.ofSeconds(in.readLong()),
            new JobSource(in.readUTF(), in.readUTF()),
            placement(in));
    return new Job(spec, in.readInt(), in.readLong());
  }

  private static JobPlacement placement(DataInput in) throws IOException {
    int code = in.readByte();
    JobPlacement.Objective objective = JobPlacement.Objective.of(code & ~TIMED);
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
