// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.swarm.RateCap;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Reads the layers of one manifest from its holders, in order and with several calls under way. If
 * a holder fails, the next one continues at the same byte. Blocks; not thread-safe.
 */
final class LayerReader {
  /** The time without a byte after which a copy ends. A laptop changes its network within it. */
  static final long GIVE_UP_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** Two MiB in flight fill a link of 1 Gbit/s with a round trip of 16 ms. */
  private static final int CALLS_IN_FLIGHT = 8;

  private static final Backoff PAUSE_NANOS =
      new Backoff(TimeUnit.MILLISECONDS.toNanos(100), TimeUnit.SECONDS.toNanos(2));

  private final Ports ports;
  private final RateCap cap;

  /** The holders whose refusal will not change. */
  private final Set<NodeId> refused = new HashSet<>();

  /** The number of failures so far, which selects the holder. */
  private int failures;

  private long receivedBytes;

  /** The world of a reader. */
  interface Ports {
    /** Returns the usable holders of the manifest, the best one first. */
    List<Holder> holders();

    /**
     * Reads a range. Fails with a {@link ModelException}, {@code UNAVAILABLE} if a retry may help.
     */
    CompletableFuture<ByteString> range(Holder holder, String digest, long offset, int length);

    long nanos();

    void pause(long nanos) throws InterruptedException;
  }

  /** Takes the bytes of a range, in order. */
  interface Sink {
    /** Returns false if no more bytes are wanted. */
    boolean accept(ByteString data) throws InterruptedException;
  }

  private record Call(int length, CompletableFuture<ByteString> data) {}

  LayerReader(Ports ports, RateCap cap) {
    this.ports = ports;
    this.cap = cap;
  }

  /** The bytes that peers have sent. Another thread may see an earlier value. */
  synchronized long receivedBytes() {
    return receivedBytes;
  }

  private synchronized void count(int bytes) {
    receivedBytes += bytes;
  }

  /** Passes the bytes from {@code start} to before {@code end} to the sink. */
  void read(String digest, long start, long end, Sink sink)
      throws ModelException, InterruptedException {
    long before = receivedBytes();
    long progressNanos = ports.nanos();
    long pauseNanos = 0;
    while (true) {
      long received = receivedBytes();
      List<Holder> holders =
          ports.holders().stream().filter(holder -> !refused.contains(holder.id())).toList();
      String why = "its holders are away";
      if (!holders.isEmpty()) {
        Holder holder = holders.get(failures % holders.size());
        try {
          readFrom(holder, digest, start + received - before, end, sink);
          return;
        } catch (ModelException e) {
          if (e.code() == ModelException.Code.UNAVAILABLE) {
            failures++;
          } else if (refused.add(holder.id()) && holders.size() == 1) {
            throw e;
          }
          why = String.valueOf(e.getMessage());
        }
      }
      if (receivedBytes() > received) {
        progressNanos = ports.nanos();
        pauseNanos = 0;
      } else if (ports.nanos() - progressNanos >= GIVE_UP_NANOS) {
        throw new ModelException(
            ModelException.Code.UNAVAILABLE,
            "the copy got no byte for two minutes (%s); repeat it, and it continues where it stopped"
                .formatted(why));
      }
      pauseNanos = PAUSE_NANOS.next(pauseNanos);
      ports.pause(pauseNanos);
    }
  }

  private void readFrom(Holder holder, String digest, long start, long end, Sink sink)
      throws ModelException, InterruptedException {
    long rangeBytes = Math.min(OllamaExports.MAX_RANGE_BYTES, Math.max(1, cap.burstBytes()));
    Deque<Call> calls = new ArrayDeque<>();
    try {
      long next = start;
      while (next < end || !calls.isEmpty()) {
        long waitNanos = cap.waitNanos(ports.nanos());
        if (next < end && calls.size() < CALLS_IN_FLIGHT && waitNanos == 0) {
          int length = (int) Math.min(rangeBytes, end - next);
          cap.spend(length);
          calls.add(new Call(length, ports.range(holder, digest, next, length)));
          next += length;
        } else if (calls.isEmpty()) {
          ports.pause(waitNanos);
        } else if (!sink.accept(receive(holder, calls.remove()))) {
          return;
        }
      }
    } finally {
      calls.forEach(call -> call.data().cancel(false));
    }
  }

  private ByteString receive(Holder holder, Call call) throws ModelException, InterruptedException {
    ByteString data = OllamaApi.await(call.data());
    if (data.size() != call.length()) {
      throw new ModelException(
          ModelException.Code.INVALID,
          "%s sent %d bytes, not %d".formatted(holder.name(), data.size(), call.length()));
    }
    count(data.size());
    return data;
  }
}
