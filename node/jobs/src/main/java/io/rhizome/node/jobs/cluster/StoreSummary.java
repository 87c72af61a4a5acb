// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.store.Digest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The contents of a store at its closing, without the results. Equal digests tell two nodes that
 * they closed the same store. Immutable.
 *
 * @param nodes the baseline
 * @param digest the SHA-256 of the encoded summary
 */
record StoreSummary(SortedSet<String> nodes, SortedMap<JobId, JobStatus> jobs, String digest) {
  /** The summary of a node that never had a store. */
  static final StoreSummary NONE =
      new StoreSummary(Collections.emptySortedSet(), Collections.emptySortedMap(), "");

  private static final int FORMAT = 1;

  /** Reads all jobs of a store, and encodes them after their SHA-256. */
  static byte[] encode(JobStore store) throws JobException, IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(body);
    out.writeByte(FORMAT);
    writeText(out, String.join(" ", store.site().all()));
    List<JobStore.Entry> entries = store.jobs();
    List<JobStatus> statuses = store.statuses(entries);
    for (int i = 0; i < entries.size(); i++) {
      JobStatus status = statuses.get(i);
      status.job().write(out);
      // The round only serves the digest: a retry may replace results and leave all counts equal.
      out.writeInt(entries.get(i).round());
      out.writeUTF(status.state().name());
      out.writeInt(status.done());
      out.writeInt(status.failed());
      out.writeInt(status.running());
      out.writeInt(status.reruns());
      writeText(out, status.bill().encode(status.job()));
    }
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    all.writeBytes(Digest.sha256(body.toByteArray()).bytes());
    body.writeTo(all);
    return all.toByteArray();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IOException if it is damaged, or has another format
   */
  static StoreSummary decode(byte[] stored) throws IOException {
    int head = Math.min(Digest.BYTES, stored.length);
    byte[] body = Arrays.copyOfRange(stored, head, stored.length);
    Digest digest = Digest.sha256(body);
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(body));
    if (!Arrays.equals(digest.bytes(), Arrays.copyOf(stored, head)) || in.read() != FORMAT) {
      throw new IOException("it is damaged, or a newer release wrote it");
    }
    SortedSet<String> nodes = new TreeSet<>(List.of(readText(in).split(" ", -1)));
    SortedMap<JobId, JobStatus> jobs = new TreeMap<>();
    while (in.available() > 0) {
      JobStatus status = readStatus(in);
      jobs.put(status.job().id(), status);
    }
    return new StoreSummary(nodes, Collections.unmodifiableSortedMap(jobs), digest.toString());
  }

  private static JobStatus readStatus(DataInputStream in) throws IOException {
    Job job = Job.read(in);
    in.skipNBytes(Integer.BYTES);
    return new JobStatus(
        job,
        JobStatus.State.valueOf(in.readUTF()),
        in.readInt(),
        in.readInt(),
        in.readInt(),
        in.readInt(),
        List.of(),
        Bill.decode(job, readText(in)),
        JobForecast.NONE);
  }

  /** Writes a text that may exceed the 64 KiB of {@link DataOutputStream#writeUTF}. */
  private static void writeText(DataOutputStream out, String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static String readText(DataInputStream in) throws IOException {
    return new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
  }

  boolean hasRunningJobs() {
    return jobs.values().stream().anyMatch(job -> job.state() == JobStatus.State.RUNNING);
  }
}
