// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.rhizome.node.mesh.link.PathWatch.Trust;
import java.time.Duration;

/**
 * Decides when a connection pings its peer, and when it is dead. It judges no path: the {@code
 * PathTable} gets a closed connection as evidence, and supplies the {@link Trust}. Not thread-safe.
 *
 * <p>Any byte from the peer is a sign of life. After a quiet time the connection pings, and it is
 * dead if still nothing arrives in the time that the link allows. A ping may wait behind a long
 * upload, so the receiver of an upload pings too, as a receipt.
 *
 * <p>If its path is in doubt, a connection that is in use pings early. Once another path has
 * replaced that path, an unanswered early ping closes the connection, so that its calls move.
 *
 * <p>Time is counted in ticks of a second, so a pause of this process is not held against the peer.
 */
public final class Liveness {
  private static final Duration ANSWER_TIME = Duration.ofSeconds(5);

  /** The quiet time of a connection for whose peer someone waits. */
  static final int SHORT_QUIET_TICKS = 10;

  /** The quiet time of a stream on a metered link. Its own heartbeats come sooner. */
  static final int STREAM_QUIET_TICKS = 45;

  /** Keeps the mappings of NAT routers, some of which drop a connection after three minutes. */
  static final int IDLE_QUIET_TICKS = 150;

  /** Longer than the client's time, so that only one end pings. */
  private static final int SERVER_QUIET_TICKS = IDLE_QUIET_TICKS + 20;

  /** More bytes than heartbeats and acknowledgements add up to. */
  private static final int TRANSFER_BYTES = 4_096;

  private static final int RECEIPT_TICKS = 2;

  /** The quiet time of a connection whose path is in doubt. */
  private static final int DOUBTED_QUIET_TICKS = 2;

  private static final Duration REPLACED_ANSWER_TIME = Duration.ofSeconds(1);

  private int silentTicks;
  private int ticksSinceEarlyPing = -1;
  private int ticksSincePing = -1;
  private int ticksSinceWrite;
  private long readSinceWrite;
  private long writtenSinceRead;

  /** What a connection is used for. */
  public enum Use {
    /** A call waits for its answer. */
    CALL,
    /** Only standing streams are open. */
    STREAM,
    /** This end is the client, and has no call. */
    IDLE,
    /** This end is the server. */
    SERVER
  }

  /** What the connection has to do. */
  enum Action {
    NONE,
    PING,
    CLOSE
  }

  void onRead(int bytes) {
    silentTicks = 0;
    ticksSincePing = -1;
    ticksSinceEarlyPing = -1;
    readSinceWrite += bytes;
    writtenSinceRead = 0;
  }

  void onWrite(int bytes) {
    ticksSinceWrite = 0;
    readSinceWrite = 0;
    writtenSinceRead += bytes;
  }

  /** True if nothing has arrived since the last write. */
  boolean awaitsBytes() {
    return writtenSinceRead > 0;
  }

  /**
   * Returns the number of ticks until the next that can matter, if no bytes pass. It is 1 while
   * anybody waits for the peer.
   */
  int ticksUntilDue(Use use) {
    boolean waits =
        use == Use.CALL
            || use == Use.STREAM
            || ticksSincePing >= 0
            || ticksSinceEarlyPing >= 0
            || readSinceWrite >= TRANSFER_BYTES;
    // The quiet times of the other uses are all multiples of the short one.
    return waits ? 1 : SHORT_QUIET_TICKS - silentTicks % SHORT_QUIET_TICKS;
  }

  /** Counts ticks that were not {@linkplain #ticksUntilDue due}. */
  void skipTicks(int ticks) {
    silentTicks += ticks;
    ticksSinceWrite += ticks;
  }

  Action onTick(Use use, LinkProfile link, Trust trust) {
    silentTicks++;
    ticksSinceWrite++;
    if (ticksSinceEarlyPing >= 0) {
      boolean overdue = ++ticksSinceEarlyPing > link.allow(REPLACED_ANSWER_TIME).toSeconds();
      if (overdue && trust == Trust.REPLACED) {
        return Action.CLOSE;
      }
    } else if (trust != Trust.TRUSTED && use != Use.IDLE && silentTicks >= DOUBTED_QUIET_TICKS) {
      ticksSinceEarlyPing = 0;
      return Action.PING;
    }
    if (ticksSincePing >= 0) {
      return ++ticksSincePing > link.allow(ANSWER_TIME).toSeconds() ? Action.CLOSE : Action.NONE;
    }
    if (silentTicks >= quietTicks(use, link)) {
      ticksSincePing = 0;
      return Action.PING;
    }
    boolean owesReceipt = readSinceWrite >= TRANSFER_BYTES && ticksSinceWrite >= RECEIPT_TICKS;
    return owesReceipt ? Action.PING : Action.NONE;
  }

  private int quietTicks(Use use, LinkProfile link) {
    if (writtenSinceRead >= TRANSFER_BYTES) {
      return SHORT_QUIET_TICKS;
    }
    return switch (use) {
      case CALL -> SHORT_QUIET_TICKS;
      case STREAM -> link.isMetered() ? STREAM_QUIET_TICKS : SHORT_QUIET_TICKS;
      case IDLE -> IDLE_QUIET_TICKS;
      case SERVER -> link.isMetered() ? SERVER_QUIET_TICKS : SHORT_QUIET_TICKS;
    };
  }
}
