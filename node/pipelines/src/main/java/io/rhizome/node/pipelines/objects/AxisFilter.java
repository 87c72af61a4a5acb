// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

/**
 * A Kalman filter of a position on one axis, at a constant velocity. Its noise is in proportion to
 * the size of the object, so it treats near and far objects alike. Times are in seconds, so it
 * treats all frame rates alike. Not thread-safe.
 */
final class AxisFilter {
  /** The error of a detector's box, in sizes. */
  private static final double JITTER = 0.1;

  /**
   * The usual change of speed within a second, in sizes a second. It is low, so that a hidden
   * object is expected on its course. {@link Tracker} has a pass of its own for sudden turns.
   */
  private static final double AGILITY = 0.15;

  /**
   * The speed that a new object may have, in sizes a second. People walk at 1.3, cars drive at 5.
   */
  private static final double FIRST_SPEED = 3;

  private double position;
  private double velocity;
  private double positionVariance;
  private double covariance;
  private double velocityVariance;

  AxisFilter(double position, double size) {
    this.position = position;
    positionVariance = square(JITTER * size);
    velocityVariance = square(FIRST_SPEED * size);
  }

  double position() {
    return position;
  }

  double velocity() {
    return velocity;
  }

  void predict(double seconds, double size) {
    double noise = square(AGILITY * Math.max(size, Math.abs(velocity) / 2)) * seconds;
    position += velocity * seconds;
    positionVariance +=
        seconds * (2 * covariance + seconds * velocityVariance + seconds * noise / 3);
    covariance += seconds * (velocityVariance + noise / 2);
    velocityVariance += noise;
  }

  /**
   * Returns twice the negative log-likelihood of a measurement; 0 for a perfect, certain one. An
   * uncertainty beyond one size adds nothing, so that a perfect match counts at any frame rate.
   */
  double surprise(double measured, double size) {
    double jitter = square(JITTER * size);
    double variance = positionVariance + jitter;
    return square(measured - position) / variance
        + Math.log(Math.min(variance, square(size)) / jitter);
  }

  void correct(double measured, double size) {
    double variance = positionVariance + square(JITTER * size);
    double positionGain = positionVariance / variance;
    double velocityGain = covariance / variance;
    double error = measured - position;
    position += positionGain * error;
    velocity += velocityGain * error;
    velocityVariance -= velocityGain * covariance;
    covariance *= 1 - positionGain;
    positionVariance *= 1 - positionGain;
  }

  static double square(double value) {
    return value * value;
  }
}
