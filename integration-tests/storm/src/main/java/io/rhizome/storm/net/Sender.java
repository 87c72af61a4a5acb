// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import io.rhizome.storm.jvm.Scheduler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * The sending half of a TCP connection: slow start, and after a time-out all unacknowledged
 * segments again, with Linux's growing pauses. It sees the receiver's window without delay.
 */
final class Sender {
  /** Larger than a real segment, for fewer events. */
  private static final int SEGMENT_BYTES = 4_096;

  private static final int FIRST_WINDOW = 4;
  private static final int MAX_WINDOW = Connection.BUFFER_BYTES / SEGMENT_BYTES;
  private static final long MIN_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long MAX_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);
  private static final int MAX_TIMEOUTS = 15;

  private final Network network = Network.current();
  private final Connection from;
  private final Connection to;
  private final List<byte[]> unacknowledged = new ArrayList<>();
  private long firstNumber;
  private int inFlight;
  private int bufferedBytes;
  private int window = FIRST_WINDOW;
  private long roundTripNanos;
  private long lastArrivalNanos;
  private int timeouts;
  private long timer;
  private boolean ended;

  Sender(Connection from, Connection to, long roundTripNanos) {
    this.from = from;
    this.to = to;
    this.roundTripNanos = roundTripNanos;
  }

  int room() {
    return Connection.BUFFER_BYTES - bufferedBytes;
  }

  long write(ByteBuffer[] all, int first, int count) throws IOException {
    if (ended) {
      throw new SocketException("Broken pipe");
    }
    long offered = Arrays.stream(all, first, first + count).mapToLong(ByteBuffer::remaining).sum();
    int taken = (int) Math.min(room(), offered);
    int source = first;
    for (int left = taken; left > 0; left -= SEGMENT_BYTES) {
      byte[] bytes = new byte[Math.min(left, SEGMENT_BYTES)];
      for (int filled = 0; filled < bytes.length; ) {
        int length = Math.min(all[source].remaining(), bytes.length - filled);
        all[source].get(bytes, filled, length);
        filled += length;
        source += all[source].hasRemaining() ? 0 : 1;
      }
      unacknowledged.add(bytes);
    }
    bufferedBytes += taken;
    transmit();
    return taken;
  }

  void end() {
    if (!ended) {
      ended = true;
      unacknowledged.add(new byte[0]);
      transmit();
    }
  }

  /** Sends what the windows allow. Small segments share the room of a full one. */
  void transmit() {
    int flying = 0;
    for (int i = 0; i < inFlight; i++) {
      flying += unacknowledged.get(i).length;
    }
    int limit = Math.min(window * SEGMENT_BYTES, to.freeBytes());
    while (inFlight < unacknowledged.size() && flying < limit && !from.isForgotten()) {
      byte[] segment = unacknowledged.get(inFlight);
      flying += segment.length;
      send(firstNumber + inFlight, segment);
      if (inFlight++ == 0) {
        restartTimer();
      }
    }
  }

  private void send(long number, byte[] segment) {
    long sentNanos = Scheduler.nowNanos();
    InetSocketAddress address = Objects.requireNonNull(from.remote());
    OptionalLong delay = network.delay(from.host, address, false, segment.length);
    if (delay.isPresent() && from.hasAddress()) {
      lastArrivalNanos = Math.max(lastArrivalNanos, Scheduler.nowNanos() + delay.getAsLong());
      network.deliver(
          lastArrivalNanos - Scheduler.nowNanos(),
          from.host,
          address,
          segment.length,
          any -> to.onSegment(number, segment, sentNanos));
    }
  }

  /**
   * Takes an acknowledgement. As with TCP's timestamps, it tells when the segment that caused it
   * was sent. A link that has become slower than the time-out would otherwise never be measured.
   */
  void onAcknowledged(long next, long sentNanos) {
    int count = (int) (next - firstNumber);
    if (count <= 0) {
      return;
    }
    List<byte[]> done = unacknowledged.subList(0, count);
    roundTripNanos += (Scheduler.nowNanos() - sentNanos - roundTripNanos) / 4;
    boolean wasFull = room() <= Connection.BUFFER_BYTES / 3;
    done.forEach(segment -> bufferedBytes -= segment.length);
    done.clear();
    firstNumber = next;
    inFlight = Math.max(0, inFlight - count);
    window = Math.min(MAX_WINDOW, window + count);
    timeouts = 0;
    restartTimer();
    transmit();
    if (wasFull) {
      from.readiness.onChange();
    }
  }

  private void restartTimer() {
    long started = ++timer;
    if (inFlight > 0) {
      long nanos =
          Math.min(MAX_TIMEOUT_NANOS, (MIN_TIMEOUT_NANOS + 2 * roundTripNanos) << timeouts);
      Scheduler.after(nanos, () -> onTimeout(started));
    }
  }

  private void onTimeout(long started) {
    if (started != timer || from.isForgotten()) {
      return;
    }
    if (++timeouts > MAX_TIMEOUTS) {
      from.fail(new SocketException("Connection timed out"));
      return;
    }
    window = 1;
    inFlight = 0;
    transmit();
  }
}
