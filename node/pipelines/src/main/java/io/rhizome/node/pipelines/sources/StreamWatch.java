// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.node.pipelines.sources.InputSource.Shortfall;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides what to do about a live stream that falls behind or arrives damaged. It lasts over all
 * connections of a source. Thread-safe.
 *
 * <p>A stream is behind if it has lagged by 2 s for 10 s, and is not catching up. Each time, the
 * source connects again, which drops the backlog, and uses the next {@link Decoding}. If none is
 * left and the stream was behind shortly before, that is a fault. The source then connects again
 * only if the lag reaches 30 s, because each connection must wait for a key frame.
 */
final class StreamWatch {
  private static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A stream is catching up if its lag shrinks by this much in a window. */
  private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A stream that has not been behind for this long has recovered. */
  private static final long CALM_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The share of damaged frames follows a change within about this many seconds. */
  private static final double SMOOTHING_SECONDS = 30;

  private static final double MAX_DAMAGED_SHARE = 0.25;

  /** A single frame moves that share by this much at most. */
  private static final double MAX_WEIGHT = 0.1;

  private final double weight;
  private final String decoder;
  private Decoding decoding;

  /** The reason why the named decoder was given up; null unless it was. */
  private @Nullable Shortfall decoderFault;

  private @Nullable Late late;
  private @Nullable Long behindNanos;
  private boolean stuckBehind;
  private double damagedShare;

  /** The first frame of a window in which all frames were late. */
  private record Late(long sinceNanos, long lagNanos) {}

  /** Creates the watch of a stream, whose {@code decoder} is empty if the pipeline names none. */
  StreamWatch(double fps, String decoder) {
    this.decoder = decoder;
    decoding = decoder.isEmpty() ? Decoding.ONE_THREAD : Decoding.NAMED;
    weight = Math.min(MAX_WEIGHT, 1 / (SMOOTHING_SECONDS * fps));
  }

  synchronized Decoding decoding() {
    return decoding;
  }

  /**
   * Takes the lag of a frame. Returns true if the source must connect again.
   *
   * @param hardware true if a hardware decoder is in use
   */
  synchronized boolean onLag(long nowNanos, long lagNanos, boolean hardware) {
    boolean recently = behindNanos != null && nowNanos - behindNanos < CALM_NANOS;
    stuckBehind &= recently;
    Late first = late;
    if (lagNanos < LATE_NANOS || first == null) {
      late = lagNanos < LATE_NANOS ? null : new Late(nowNanos, lagNanos);
      return false;
    }
    if (nowNanos - first.sinceNanos() < WINDOW_NANOS) {
      return false;
    }
    late = null;
    if (first.lagNanos() - lagNanos >= CATCH_UP_NANOS) {
      return false;
    }
    behindNanos = nowNanos;
    if (decoding == Decoding.NAMED) {
      // A single stall may be that of the network.
      if (recently) {
        giveUpNamed("its frames kept falling behind");
      }
      return true;
    }
    if (decoding == Decoding.ONE_THREAD || hardware) {
      decoding = hardware ? Decoding.THREADS : Decoding.HARDWARE;
      return true;
    }
    boolean known = stuckBehind;
    stuckBehind = recently;
    return !known || lagNanos >= MAX_LAG_NANOS;
  }

  /** Takes a frame that came after the first whole one of its connection. */
  synchronized void onFrame(boolean whole) {
    damagedShare += weight * ((whole ? 0 : 1) - damagedShare);
  }

  /** Gives the hardware decoder up, after a process that could use it got no whole frame. */
  synchronized void onNoFrames() {
    if (decoding == Decoding.HARDWARE) {
      decoding = Decoding.THREADS;
    }
  }

  /** Goes on in software, until the pipeline changes or starts again. */
  synchronized void giveUpNamed(String why) {
    decoding = Decoding.THREADS;
    decoderFault =
        new Shortfall(
            "decodes in software, because the decoder %s failed: %s".formatted(decoder, why),
            "check `ffmpeg -decoders`, the stream's codec and the node's access to the device, or remove source.decoder");
  }

  synchronized Optional<Shortfall> shortfall() {
    if (stuckBehind) {
      return Optional.of(
          new Shortfall(
              "gets its frames more slowly than they are recorded, even with %d threads to decode them"
                  .formatted(decoding.threads()),
              "use the camera's substream, lower its resolution or frame rate, or check its network"));
    }
    return damagedShare > MAX_DAMAGED_SHARE
        ? Optional.of(
            new Shortfall(
                "loses %d%% of its frames to decoding errors"
                    .formatted(Math.round(100 * damagedShare)),
                "check the camera's network, or lower its bit rate and its key frame interval"))
        : Optional.ofNullable(decoderFault);
  }
}
