// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

import io.rhizome.mesh.v1.DetectorState;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.v1.DataSummary;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.FeatureMoments;
import io.rhizome.v1.FeatureScore;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Watches the inputs or the outputs of one version of a model at one site, as a state machine. Not
 * thread-safe.
 *
 * <p>Samples merge until they make a block of at least 50 requests, however long that takes. The
 * first eight blocks are the reference. After each later block, the last two, four and eight blocks
 * are scored: short windows find large changes early, and long ones find small changes.
 *
 * <pre>
 * learning -> waiting     the reference is complete
 * waiting  -> steady      two more blocks have come
 * steady   -> drifting    the score was above 1 after two blocks in a row
 * drifting -> steady      the score is below 0.8
 * any      -> idle        no samples came for a day; the next ones restore the state
 * </pre>
 */
public final class DriftDetector {
  public static final int REFERENCE_BLOCKS = 8;
  public static final String DRIFTING = "drifting";
  static final int BLOCK_REQUESTS = 50;
  static final long IDLE_MILLIS = TimeUnit.DAYS.toMillis(1);

  private static final long CLOCK_TOLERANCE_MILLIS = TimeUnit.MINUTES.toMillis(5);

  /** Moves any time of a clock to before 1970. */
  private static final long LONG_AGO_MILLIS = Long.MAX_VALUE / 4;

  private static final List<Integer> WINDOW_BLOCKS = List.of(2, 4, 8);
  private static final int RECENT_BLOCKS = 8;
  private static final int EXCESSES_FOR_DRIFT = 2;
  private static final double RECOVERY_SCORE = 0.8;
  private static final int FEATURES_SHOWN = 10;

  private final DetectorState.Builder state;
  private List<FeatureScore> scores;

  DriftDetector(DetectorState stored) {
    state = stored.toBuilder();
    scores = scoreWindows();
  }

  /**
   * Orders the stamps of a subject, the one to keep last: later command, older reference, newer
   * samples.
   */
  static Comparator<DetectorState> precedence(long nowMillis) {
    return Comparator.comparingLong(DetectorState::getSetMillis)
        .thenComparingLong(
            state -> state.getLearnedMillis() == 0 ? Long.MIN_VALUE : -state.getLearnedMillis())
        .thenComparingLong(state -> lastUseMillis(state, nowMillis));
  }

  /**
   * Returns the time of the last samples, for comparisons. Times in the future count as the oldest.
   * They keep their order, because the present clock may be the wrong one.
   */
  static long lastUseMillis(DetectorState state, long nowMillis) {
    long updated = state.getUpdatedMillis();
    return updated - nowMillis > CLOCK_TOLERANCE_MILLIS ? updated - LONG_AGO_MILLIS : updated;
  }

  /** Takes a block of samples, unless it began before an operator replaced the reference. */
  void add(DataSummary samples, boolean restricted, long timeMillis, long nowMillis) {
    // A command that was dated by a wrong clock must not end the watch.
    if (samples.getFromMillis() < state.getSetMillis()
        && !isAhead(state.getSetMillis(), timeMillis)) {
      return;
    }
    state
        .setRestricted(state.getRestricted() || restricted)
        .setUpdatedMillis(Math.min(nowMillis, Math.max(state.getUpdatedMillis(), timeMillis)));
    DataSummary block = FeatureSums.of(List.of(state.getPending(), samples)).toSummary();
    if (block.getRequests() < BLOCK_REQUESTS) {
      state.setPending(block);
      return;
    }
    state.clearPending();
    if (state.getLearnedMillis() == 0) {
      state
          .addReference(block)
          .setLearnedMillis(state.getReferenceCount() < REFERENCE_BLOCKS ? 0 : timeMillis);
      return;
    }
    learnNewCameras(block);
    if (state.addRecent(block).getRecentCount() > RECENT_BLOCKS) {
      state.removeRecent(0);
    }
    scores = scoreWindows();
    boolean exceeds = score() > (isDrifting() ? RECOVERY_SCORE : 1);
    state.setExcesses(exceeds ? Math.min(EXCESSES_FOR_DRIFT, state.getExcesses() + 1) : 0);
  }

  /** Adds each feature of a camera to the first block of the reference that lacks it. */
  private void learnNewCameras(DataSummary block) {
    for (FeatureMoments feature : block.getNumbersList()) {
      if (CameraFeatures.includes(feature.getName())) {
        state.getReferenceBuilderList().stream()
            .filter(known -> known.getNumbersCount() < FeatureSums.MAX_NUMBERS)
            .filter(known ->
                known.getNumbersList().stream()
                    .noneMatch(one -> one.getName().equals(feature.getName())))
            .findFirst()
            .ifPresent(known -> known.addNumbers(feature));
      }
    }
  }

  /** Each feature counts with its highest score in any window. */
  private List<FeatureScore> scoreWindows() {
    DriftReference reference = new DriftReference(state.getReferenceList());
    List<DataSummary> recent = state.getRecentList();
    Set<String> listed = new HashSet<>();
    return WINDOW_BLOCKS.stream()
        .filter(blocks -> blocks <= recent.size())
        .flatMap(blocks ->
            reference.score(recent.subList(recent.size() - blocks, recent.size())).stream())
        .sorted(Comparator.comparingDouble(FeatureScore::getScore).reversed())
        .filter(feature -> listed.add(feature.getName()))
        .limit(FEATURES_SHOWN)
        .toList();
  }

  private double score() {
    return scores.isEmpty() ? 0 : scores.get(0).getScore();
  }

  private boolean isDrifting() {
    return state.getExcesses() >= EXCESSES_FOR_DRIFT;
  }

  /** True if a stamp lies further after a report's time than late reports explain. */
  private static boolean isAhead(long stampMillis, long reportMillis) {
    return stampMillis - reportMillis > TimeUnit.MINUTES.toMillis(Minutes.KEPT);
  }

  DetectorState state() {
    return state.build();
  }

  DriftStatus.Builder status(long nowMillis) {
    long learned = state.getReferenceList().stream().mapToLong(DataSummary::getRequests).sum();
    return DriftStatus.newBuilder()
        .setSubject(state.getSubject())
        .setState(stateName(nowMillis))
        .setScore(score())
        .setReferenceRequests(
            learned + (state.getLearnedMillis() == 0 ? state.getPending().getRequests() : 0))
        .setReferenceFromFile(state.getFromFile())
        .setUpdatedMillis(state.getUpdatedMillis())
        .addAllFeatures(scores);
  }

  private String stateName(long nowMillis) {
    if (Math.abs(nowMillis - state.getUpdatedMillis()) > IDLE_MILLIS) {
      return "idle";
    }
    if (state.getLearnedMillis() == 0) {
      return "learning";
    }
    if (scores.isEmpty()) {
      return "waiting";
    }
    return isDrifting() ? DRIFTING : "steady";
  }
}
