// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.sound;

import java.math.BigInteger;

/** Converts sample rates with a Hann-windowed sinc filter, which prevents aliasing. Stateless. */
final class Resampler {
  /** Zero crossings of the filter to each side. */
  private static final int CROSSINGS = 16;

  private Resampler() {}

  /** Returns the sound at another rate; the array itself if the rates are equal. */
  static float[] resample(float[] samples, int from, int to) {
    if (from == to) {
      return samples;
    }
    int common = BigInteger.valueOf(from).gcd(BigInteger.valueOf(to)).intValue();
    int phases = to / common;
    int step = from / common;
    float[] resampled = new float[Math.toIntExact((long) samples.length * to / from)];
    float[][] filters = new float[Math.min(phases, resampled.length)][];
    for (int i = 0; i < resampled.length; i++) {
      int phase = i % phases;
      if (filters[phase] == null) {
        filters[phase] =
            filter(fraction((long) phase * step, phases), Math.min(1, to / (double) from));
      }
      int centre = Math.toIntExact((long) i * step / phases);
      resampled[i] = apply(filters[phase], samples, centre);
    }
    return resampled;
  }

  private static double fraction(long dividend, int divisor) {
    return dividend % divisor / (double) divisor;
  }

  /**
   * Returns the filter taps for one phase.
   *
   * @param offset the fractional position after the centre sample, below 1
   * @param cutoff the cutoff as a fraction of the input's Nyquist frequency
   */
  private static float[] filter(double offset, double cutoff) {
    int reach = (int) Math.ceil(CROSSINGS / cutoff);
    double[] weights = new double[2 * reach + 1];
    double sum = 0;
    for (int i = 0; i < weights.length; i++) {
      double distance = (i - reach - offset) * cutoff;
      double window =
          Math.abs(distance) < CROSSINGS ? 0.5 + 0.5 * Math.cos(Math.PI * distance / CROSSINGS) : 0;
      double angle = Math.PI * distance;
      weights[i] = window * (distance == 0 ? 1 : Math.sin(angle) / angle);
      sum += weights[i];
    }
    float[] normalised = new float[weights.length];
    for (int i = 0; i < weights.length; i++) {
      normalised[i] = (float) (weights[i] / sum);
    }
    return normalised;
  }

  /** Keeps four sums, because each addition must wait for the last one to the same sum. */
  private static float apply(float[] filter, float[] samples, int centre) {
    int first = centre - filter.length / 2;
    int end = Math.min(filter.length, samples.length - first);
    int i = Math.max(0, -first);
    float a = 0;
    float b = 0;
    float c = 0;
    float d = 0;
    for (; i < end - 3; i += 4) {
      a += filter[i] * samples[first + i];
      b += filter[i + 1] * samples[first + i + 1];
      c += filter[i + 2] * samples[first + i + 2];
      d += filter[i + 3] * samples[first + i + 3];
    }
    for (; i < end; i++) {
      a += filter[i] * samples[first + i];
    }
    return a + b + c + d;
  }
}
