// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Limits the bytes that one connection has in flight. TCP alone would fill the buffers of the
 * sockets, the relays and the narrowest link, and every later message would wait behind them. A
 * state machine without clock or IO. Not thread-safe.
 *
 * <p>Goals: add a queue of about 100 ms plus one round trip, grow at least as fast as TCP's slow
 * start, do not starve beside the traffic of other programs, and send nothing extra for a few small
 * messages.
 *
 * <p>Algorithm: a <em>marker</em> follows each <em>piece</em>, a quarter of the window, and the
 * peer acknowledges it. As in BBR, that gives a round trip and a delivery rate, here from end to
 * end. The window is what the highest rate delivers in twice the shortest round trip plus 100 ms.
 * At 20 Mbit/s and 100 ms that is 750 kB.
 *
 * <p>Within a <em>period</em> of 20 s the window only grows, so a pause of either process or a lost
 * packet does not shrink it. After a period with a queue, the connection lets its bytes drain, and
 * measures anew. A queue that remains belongs to others, and counts as part of the path. So that no
 * connection mistakes the queue of another for that, all connections of a node drain at the same
 * time, and each sends only small messages until it has measured.
 */
final class SendWindow {
  /** Slightly more than a trickle, so that {@link CallTimeouts} sees each piece as an upload. */
  static final int MIN_PIECE_BYTES = LinkEstimate.TRICKLE_BYTES + 200;

  /** Keeps markers coming if a fast path becomes slow. */
  private static final int MAX_PIECE_BYTES = 256 << 10;

  private static final int PIECES = 4;
  private static final long MIN_BYTES = 2 * MIN_PIECE_BYTES;

  /** The window until a rate is known: about TCP's first window, and 0.2 s at 512 kbit/s. */
  static final int FIRST_BYTES = 3 * MIN_PIECE_BYTES;

  private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A drain idles a full path for two round trips: 1% of a period at 100 ms, and 6% at 600 ms. */
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(20);

  private static final long UNKNOWN = Long.MAX_VALUE;

  private final Queue<Marker> markers = new ArrayDeque<>();
  private long windowBytes = FIRST_BYTES;
  private boolean knowsRate;

  /** Positions in the stream of written bytes: its end, the last marker, and the last delivery. */
  private long written;

  private long marked;
  private Delivery delivered;

  /** The position at which the connection was last idle. */
  private long idleAt;

  private long periodEndNanos;
  private long minRttNanos = UNKNOWN;
  private long fittingBytes;
  private boolean sawQueue;

  /** True from the end of a drain until the marker that measures the empty path has returned. */
  private boolean probing;

  /** The bytes up to a position have arrived. The last of them was sent at {@code sentNanos}. */
  private record Delivery(long position, long sentNanos, long acknowledgedNanos) {}

  /** A marker in flight, with the last delivery before it was sent. */
  private record Marker(long position, long sentNanos, Delivery before) {}

  SendWindow(long nowNanos) {
    delivered = new Delivery(0, nowNanos, nowNanos);
    periodEndNanos = nowNanos;
  }

  /**
   * Begins a series of writes.
   *
   * @param newBytes the bytes that were queued since the last series
   * @return true if a marker must go first, to measure the path without this connection's queue
   */
  boolean beginWriting(long nowNanos, long newBytes) {
    boolean empty = markers.isEmpty();
    boolean idle = empty && nowNanos - delivered.acknowledgedNanos() > QUEUE_NANOS;
    boolean drained = false;
    if (nowNanos - periodEndNanos >= 0 && (empty || !sawQueue)) {
      drained = sawQueue && !idle;
      beginPeriod(nowNanos);
    }
    boolean probes = empty && minRttNanos == UNKNOWN && (drained || newBytes >= pieceBytes());
    if (idle || probes) {
      idleAt = written;
      assumeDelivered(nowNanos);
    }
    if (probes) {
      probing = drained;
      mark(nowNanos);
    }
    return probes;
  }

  private void beginPeriod(long nowNanos) {
    periodEndNanos = nowNanos - Math.floorMod(nowNanos, PERIOD_NANOS) + PERIOD_NANOS;
    if (markers.isEmpty()) {
      if (sawQueue && fittingBytes > 0) {
        // The path is empty, so the whole window would go out as one burst.
        windowBytes = Math.max(MIN_BYTES, fittingBytes / 2);
      }
      minRttNanos = UNKNOWN;
      assumeDelivered(nowNanos);
    }
    fittingBytes = 0;
    sawQueue = false;
  }

  /** Forgets the bytes that no marker has followed. They are less than one piece. */
  private void assumeDelivered(long nowNanos) {
    marked = written;
    delivered = new Delivery(written, nowNanos, nowNanos);
  }

  /** Returns the bytes that may be written now. If that is 0, a marker is in flight. */
  int roomBytes(long nowNanos) {
    boolean draining = sawQueue && nowNanos - periodEndNanos >= 0;
    if (draining || marked - delivered.position() >= windowBytes) {
      return 0;
    }
    return (int) (marked + (probing ? MIN_PIECE_BYTES / 2 : pieceBytes()) - written);
  }

  private long pieceBytes() {
    return Math.min(MAX_PIECE_BYTES, Math.max(MIN_PIECE_BYTES, windowBytes / PIECES));
  }

  /** Counts written bytes. Returns true if a marker must follow them. */
  boolean onWritten(long nowNanos, int bytes) {
    written += bytes;
    boolean complete = written - marked >= pieceBytes();
    if (complete) {
      mark(nowNanos);
    }
    return complete;
  }

  private void mark(long nowNanos) {
    marked = written;
    markers.add(new Marker(written, nowNanos, delivered));
  }

  /** Takes the acknowledgement of the oldest marker. */
  void onAcknowledged(long nowNanos) {
    Marker marker = markers.remove();
    probing = false;
    delivered = new Delivery(marker.position(), marker.sentNanos(), nowNanos);
    long rttNanos = nowNanos - marker.sentNanos();
    minRttNanos = Math.min(minRttNanos, rttNanos);
    sawQueue |= rttNanos > minRttNanos + QUEUE_NANOS;
    // A traffic shaper lets the first packets after a pause pass at once, so they show no rate.
    if (marker.position() - idleAt >= FIRST_BYTES) {
      Delivery before = marker.before();
      // Acknowledgements may come in a bunch, so the rate is at most that of sending.
      long tookNanos =
          Math.max(nowNanos - before.acknowledgedNanos(), marker.sentNanos() - before.sentNanos());
      double rate = (marker.position() - before.position()) / (double) Math.max(1, tookNanos);
      fittingBytes = Math.max(fittingBytes, (long) (rate * (2 * minRttNanos + QUEUE_NANOS)));
      windowBytes = Math.max(knowsRate ? windowBytes : MIN_BYTES, fittingBytes);
      knowsRate = true;
    }
  }
}
