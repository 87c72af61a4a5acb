// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.RequestText;
import io.rhizome.v1.RequestAttempt;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The attempts of one request that entered the mesh here. Thread-safe. */
public final class AttemptLog {
  /** A request that is shared has an attempt for each part, of which only the first are kept. */
  private static final int MAX_ATTEMPTS = 16;

  private final List<Entry> entries = new ArrayList<>(1);

  /** One attempt. Only its first outcome counts. */
  public final class Entry {
    private final String model;
    private final NodeId holder;
    private final long startNanos;
    private List<NodeId> via = List.of();
    private String outcome = "";
    private long endNanos;

    private Entry(String model, NodeId holder, long startNanos) {
      this.model = model;
      this.holder = holder;
      this.startNanos = startNanos;
    }

    /** Ends the attempt, which was sent through the nodes {@code passed}. */
    public void end(String how, List<NodeId> passed, long nowNanos) {
      synchronized (AttemptLog.this) {
        if (outcome.isEmpty()) {
          outcome = how;
          via = passed;
          endNanos = nowNanos;
        }
      }
    }
  }

  /** Begins an attempt to run the request at a node, which may be this one. */
  public synchronized Entry begin(String model, NodeId holder, long nowNanos) {
    Entry entry = new Entry(model, holder, nowNanos);
    if (entries.size() < MAX_ATTEMPTS) {
      entries.add(entry);
    }
    return entry;
  }

  /** Describes the attempts of a request that arrived and ended at the given times. */
  public synchronized List<RequestAttempt> describe(
      long arrivedNanos, long endedNanos, Function<NodeId, String> names) {
    List<RequestAttempt> attempts = new ArrayList<>();
    for (Entry entry : entries) {
      boolean open = entry.outcome.isEmpty();
      attempts.add(
          RequestAttempt.newBuilder()
              .setModel(entry.model)
              .setNode(names.apply(entry.holder))
              .addAllVia(entry.via.stream().map(names).toList())
              .setStartMicros(micros(entry.startNanos - arrivedNanos))
              .setMicros(micros((open ? endedNanos : entry.endNanos) - entry.startNanos))
              .setOutcome(open ? RequestText.ABANDONED : entry.outcome)
              .build());
    }
    return attempts;
  }

  static long micros(long nanos) {
    return TimeUnit.NANOSECONDS.toMicros(Math.max(0, nanos));
  }
}
