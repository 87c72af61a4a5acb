// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.coordinate;

import io.rhizome.gossip.NodeId;
import java.util.Arrays;
import java.util.Random;

/**
 * Maintains the local network coordinate. Each sample moves it as if a spring, with the round-trip
 * time as its rest length, connected the node to the peer.
 *
 * <p>Deterministic, since randomness is passed in. Not thread-safe, but the returned coordinates
 * are immutable.
 */
public final class Vivaldi {
  // The update follows Dabek et al., "Vivaldi", SIGCOMM'04, figure 3, with the heights of section
  // 5.4. Three deviations fix observed problems:
  // - Point and height each move by the full step (steepest descent). If the step were split in
  // proportion to their lengths, a small height could not grow.
  // - The spring ignores the adjustments. Otherwise adjustments and distances compensate for each
  // other and drift without bound (15% error after 10,000 rounds).
  // - The step grows as the error falls, and coincident nodes separate mostly along the first
  // dimensions, so a low-dimensional topology converges quickly.
  //
  // Extensions:
  // - A median filter per peer, and gravity against drift of the whole mesh: Ledlie, Gardner,
  // Seltzer, "Network coordinates in the wild", NSDI'07.
  // - An adjustment of half the mean residual, for non-Euclidean distances: Lee et al., "On
  // suitability of Euclidean embedding of Internet hosts", SIGMETRICS'06.
  //
  // A peer can falsify its coordinate and error, and can delay its ack. Steps and residuals are
  // clamped to limit the effect of one sample.

  /** Longer round-trip times are discarded. */
  public static final long MAX_RTT_NANOS = 10_000_000_000L;

  /** No sample moves the coordinate further than this, in seconds. */
  static final double MAX_STEP_SECONDS = 0.1;

  private static final double ERROR_GAIN = 0.25;
  private static final double STEP_GAIN = 0.15;
  private static final double SURE_STEP_GAIN = 0.75;
  private static final double UNSURE_ERROR = 0.1;
  private static final double FLATNESS = 0.5;
  private static final int ADJUSTMENT_WINDOW = 20;
  private static final double GRAVITY_SECONDS = 150;
  private static final double ZERO_SECONDS = 1e-9;
  private static final double NANOS_PER_SECOND = 1e9;

  private final Random random;
  private final LatencyFilter filter = new LatencyFilter();
  private final double[] point = new double[Coordinate.DIMENSIONS];
  private final double[] direction = new double[Coordinate.DIMENSIONS];
  private final double[] residuals = new double[ADJUSTMENT_WINDOW];
  private int nextResidual;
  private double height = Coordinate.MIN_HEIGHT_SECONDS;
  private double adjustment;
  private double error = Coordinate.MAX_ERROR;
  private Coordinate published = Coordinate.ORIGIN;

  /** Starts at the origin with maximum error. */
  public Vivaldi(Random random) {
    this.random = random;
  }

  /** The current local coordinate. */
  public Coordinate coordinate() {
    return published;
  }

  /**
   * Updates the coordinate from one sample. Ignores times outside (0, {@link #MAX_RTT_NANOS}].
   *
   * @param rttNanos the round-trip time, measured on the local clock
   */
  public void observe(NodeId peer, Coordinate theirs, long rttNanos) {
    if (rttNanos <= 0 || rttNanos > MAX_RTT_NANOS) {
      return;
    }
    double rtt = Math.max(filter.filter(peer, rttNanos) / NANOS_PER_SECOND, ZERO_SECONDS);
    double weight = learnError(theirs, rtt);
    move(theirs, clamp(stepGain() * weight * (rtt - distance(theirs)), MAX_STEP_SECONDS));
    learnAdjustment(theirs, rtt);
    applyGravity();
    publish();
  }

  /** Updates the local error and returns the sample's weight, 0 to 1. */
  private double learnError(Coordinate theirs, double rtt) {
    double total = Math.max(error + theirs.error(), ZERO_SECONDS);
    double weight = error / total;
    double wrong = Math.abs(predicted(theirs) - rtt) / rtt;
    double gain = ERROR_GAIN * weight;
    error = Math.min(wrong * gain + error * (1 - gain), Coordinate.MAX_ERROR);
    return weight;
  }

  private double stepGain() {
    double sure = Math.max(0, 1 - error / UNSURE_ERROR);
    return STEP_GAIN + (SURE_STEP_GAIN - STEP_GAIN) * sure;
  }

  /** Moves away from the peer, or towards it if {@code seconds} is negative. */
  private void move(Coordinate theirs, double seconds) {
    double apart = aim(theirs);
    if (apart < ZERO_SECONDS) {
      aimAnywhere();
    }
    shift(Math.max(seconds, -apart));
    height =
        Math.min(Math.max(height + seconds, Coordinate.MIN_HEIGHT_SECONDS), Coordinate.MAX_SECONDS);
  }

  private void learnAdjustment(Coordinate theirs, double rtt) {
    residuals[nextResidual] = clamp(rtt - distance(theirs), MAX_STEP_SECONDS);
    nextResidual = (nextResidual + 1) % ADJUSTMENT_WINDOW;
    adjustment = Arrays.stream(residuals).sum() / (2 * ADJUSTMENT_WINDOW);
  }

  /** Pulls the point towards the origin, more strongly at a greater distance. */
  private void applyGravity() {
    double far = aim(Coordinate.ORIGIN);
    if (far >= ZERO_SECONDS) {
      double pull = far / GRAVITY_SECONDS;
      shift(-Math.min(pull * pull, far));
    }
  }

  /** Points {@link #direction} away from a coordinate and returns the distance without heights. */
  private double aim(Coordinate from) {
    double apart = 0;
    for (int i = 0; i < point.length; i++) {
      direction[i] = point[i] - from.component(i);
      apart += direction[i] * direction[i];
    }
    apart = Math.sqrt(apart);
    for (int i = 0; i < point.length; i++) {
      direction[i] /= Math.max(apart, ZERO_SECONDS);
    }
    return apart;
  }

  /** Picks a random direction to separate two coincident nodes. */
  private void aimAnywhere() {
    double squares = 0;
    double scale = 1;
    for (int i = 0; i < point.length; i++) {
      direction[i] = (random.nextDouble() - 0.5) * scale;
      squares += direction[i] * direction[i];
      scale *= FLATNESS;
    }
    double length = Math.max(Math.sqrt(squares), ZERO_SECONDS);
    for (int i = 0; i < point.length; i++) {
      direction[i] /= length;
    }
  }

  private void shift(double seconds) {
    for (int i = 0; i < point.length; i++) {
      point[i] = clamp(point[i] + direction[i] * seconds, Coordinate.MAX_SECONDS);
    }
  }

  private double distance(Coordinate theirs) {
    double squares = 0;
    for (int i = 0; i < point.length; i++) {
      double difference = point[i] - theirs.component(i);
      squares += difference * difference;
    }
    return Math.sqrt(squares) + height + theirs.height();
  }

  private double predicted(Coordinate theirs) {
    double distance = distance(theirs);
    double adjusted = distance + adjustment + theirs.adjustment();
    return adjusted > 0 ? adjusted : distance;
  }

  private void publish() {
    float[] rounded = new float[point.length];
    for (int i = 0; i < point.length; i++) {
      rounded[i] = (float) point[i];
    }
    published = Coordinate.of(rounded, (float) height, (float) adjustment, (float) error);
  }

  private static double clamp(double value, double bound) {
    return Math.min(Math.max(value, -bound), bound);
  }
}
