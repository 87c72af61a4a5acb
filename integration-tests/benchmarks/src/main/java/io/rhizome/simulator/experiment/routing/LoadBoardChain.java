// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.routing;

import java.util.SplittableRandom;

/**
 * An independent model of least-loaded routing with a periodic load board, used to cross-check the
 * simulator. A uniformized Markov chain gives the mean queue length, and Little's law the mean time
 * in system. Shares only the source of randomness with the simulator.
 */
final class LoadBoardChain {
  private LoadBoardChain() {}

  /**
   * Returns the mean time in system, in mean service times.
   *
   * @param rho the utilization of each server
   * @param age the board's refresh period in mean service times; 0 for always current
   */
  static double meanTime(
      SplittableRandom random, int servers, double rho, double age, double warmUp, double counted) {
    int[] queues = new int[servers];
    int[] board = new int[servers];
    int[] least = new int[servers];
    int leastCount = leastOf(board, least);
    double rate = servers * (rho + 1);
    double now = 0;
    double renewal = age;
    double area = 0;
    long total = 0;
    while (now < warmUp + counted) {
      double step = -StrictMath.log(1 - random.nextDouble()) / rate;
      if (now >= warmUp) {
        area += total * step;
      }
      now += step;
      while (age > 0 && now >= renewal) {
        System.arraycopy(queues, 0, board, 0, servers);
        leastCount = leastOf(board, least);
        renewal += age;
      }
      if (random.nextDouble() * (rho + 1) < rho) {
        if (age == 0) {
          leastCount = leastOf(queues, least);
        }
        queues[least[random.nextInt(leastCount)]]++;
        total++;
      } else {
        int server = random.nextInt(servers);
        if (queues[server] > 0) {
          queues[server]--;
          total--;
        }
      }
    }
    return area / counted / (rho * servers);
  }

  /** Writes the indexes of the minimum values to {@code least} and returns their count. */
  private static int leastOf(int[] values, int[] least) {
    int count = 0;
    int min = Integer.MAX_VALUE;
    for (int i = 0; i < values.length; i++) {
      if (values[i] < min) {
        min = values[i];
        count = 0;
      }
      if (values[i] == min) {
        least[count++] = i;
      }
    }
    return count;
  }
}
