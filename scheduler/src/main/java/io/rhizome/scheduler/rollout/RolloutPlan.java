// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.List;

/**
 * The rollout that policy asks for.
 *
 * @param from the old version
 * @param to the new version
 * @param waves the sites of each listed wave; all other sites form one more wave
 * @param percent the share of requests that the new version gets at a site on trial
 * @param skipAfterNanos the time after which a wave with too few requests joins the next one
 */
public record RolloutPlan(
    long from,
    long to,
    List<List<String>> waves,
    int percent,
    long skipAfterNanos,
    CanaryAnalysis analysis) {
  /** The index of the wave of all unlisted sites. */
  public int lastWave() {
    return waves.size();
  }

  /** The index of a site's wave. */
  public int waveOf(String site) {
    int wave = 0;
    while (wave < lastWave() && !waves.get(wave).contains(site)) {
      wave++;
    }
    return wave;
  }
}
