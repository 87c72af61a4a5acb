// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import io.rhizome.scheduler.rollout.RolloutProgress.WaveState;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * The rollout that policy asks for.
 *
 * @param from the old version
 * @param to the new version
 * @param waves the sites of each listed wave; all other sites form one more wave
 * @param percent the share of requests that the new version gets at a site on trial
 * @param skipAfterNanos the time after which a wave with too few requests joins the next one
 * @param approvedWaves the number of waves that may begin; a later one waits for an operator
 * @param selected the indices of the waves whose sites a share or a pattern selects. Such a wave
 *     may have thousands of sites, of which some are always away
 */
public record RolloutPlan(
    long from,
    long to,
    List<? extends Collection<String>> waves,
    int percent,
    long skipAfterNanos,
    CanaryAnalysis analysis,
    int approvedWaves,
    Set<Integer> selected) {
  /** The sites of a selected wave whose loss is noticed. All nodes exchange their names. */
  static final int WATCHED_SITES = 8;

  /** Creates a plan whose waves name their sites. */
  public RolloutPlan(
      long from,
      long to,
      List<? extends Collection<String>> waves,
      int percent,
      long skipAfterNanos,
      CanaryAnalysis analysis,
      int approvedWaves) {
    this(
        from,
        to,
        waves,
        percent,
        skipAfterNanos,
        analysis,
        approvedWaves,
        Collections.emptySortedSet());
  }

  /** Creates a plan whose waves need no approval. */
  public RolloutPlan(
      long from,
      long to,
      List<List<String>> waves,
      int percent,
      long skipAfterNanos,
      CanaryAnalysis analysis) {
    this(from, to, waves, percent, skipAfterNanos, analysis, Integer.MAX_VALUE);
  }

  /** True if the wave whose turn it is must not begin yet. */
  public boolean awaitsApproval(RolloutProgress progress) {
    return progress.phase() == Phase.RUNNING && progress.wave() >= approvedWaves;
  }

  /** The state of the wave with that index. */
  public WaveState stateOf(int wave, RolloutProgress progress) {
    WaveState state = progress.stateOf(wave);
    return state == WaveState.TRIAL && wave >= approvedWaves ? WaveState.WAITING : state;
  }

  boolean hasBegun(String site, RolloutProgress progress) {
    return stateOf(waveOf(site), progress) != WaveState.WAITING;
  }

  /** True if {@link RolloutProgress#hostSites} records the site. */
  boolean isWatched(String site) {
    int wave = waveOf(site);
    return wave < lastWave()
        && (!selected.contains(wave)
            || waves.get(wave).stream().limit(WATCHED_SITES).anyMatch(site::equals));
  }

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
