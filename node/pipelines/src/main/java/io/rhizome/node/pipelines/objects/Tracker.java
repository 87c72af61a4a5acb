// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Gives the boxes of successive frames the identities of objects. It has no clock: the frames' own
 * times are arguments, and never go back. Not thread-safe.
 *
 * <p>Boxes are matched in three passes:
 *
 * <ol>
 *   <li>Sure boxes go to the tracks whose motion makes them likeliest. Overlap alone would fail at
 *       a few frames a second.
 *   <li>The other sure boxes go to tracks whose box was near them in the frame before. These
 *       objects have stopped or turned.
 *   <li>Weak boxes only continue a track, as in ByteTrack (Zhang et al., 2022).
 * </ol>
 *
 * <pre>
 * none      -> tentative   a sure box matches no track
 * tentative -> confirmed   another frame has a sure box for it
 * tentative -> none        two frames in a row have none
 * confirmed -> none        three frames and 3 s have none; 10 s if it stood, 0 s if it left the view
 * </pre>
 */
public final class Tracker {
  /** Bounds the tracks, and the boxes of a frame, of which the surest count. */
  static final int MAX_TRACKS = 256;

  /** A detector may miss an object in fewer frames than this, whatever the frame rate. */
  private static final int MAX_MISSES = 3;

  private static final int MAX_TENTATIVE_MISSES = 2;
  private static final long LOST_MILLIS = 3_000;

  /** A parked car stays the same car while a bus passes in front of it. */
  private static final long STANDING_LOST_MILLIS = 10_000;

  /** A pair that costs more is two objects. It is nearly four standard deviations. */
  private static final double MAX_COST = 15;

  /**
   * After a gap, an object is looked for as far as a fast one gets in this time: about one size.
   */
  private static final double SECONDS_OF_A_GAP = 0.3;

  private static final double OVERLAP_OF_WEAK_BOX = 0.4;

  /** A box that overlaps a matched one this much is a second box of the same object. */
  private static final double OVERLAP_OF_DUPLICATE = 0.7;

  /** The id of an object begins with this many characters of its first frame's. */
  private static final int ID_CHARS = 12;

  private final double sureScore;
  private final List<Track> tracks = new ArrayList<>();
  private long lastMillis;

  /** The outcome of a frame: the tracks that it shows, and those that have ended. */
  public record Update(List<Track> seen, List<Track> lost) {}

  public Tracker(double sureScore) {
    this.sureScore = sureScore;
  }

  /** Takes the boxes of a frame that ran. New tracks derive their ids from the frame's. */
  public Update onFrame(String frameId, long nowMillis, List<Detection> detections) {
    double seconds = (nowMillis - lastMillis) / 1e3;
    lastMillis = nowMillis;
    tracks.forEach(track -> track.predict(seconds));
    List<Detection> sure = new ArrayList<>();
    List<Detection> weak = new ArrayList<>();
    detections.stream()
        .sorted(Comparator.comparingDouble(Detection::score).reversed())
        .limit(MAX_TRACKS)
        .forEach(one -> (one.score() >= sureScore ? sure : weak).add(one));

    List<Track> unseen = new ArrayList<>(tracks);
    Map<Track, Detection> pairs = match(unseen, sure, Track::costOf);
    Map<Track, Detection> turned =
        match(unseen, sure, (track, box) -> track.costOfTurn(box, seconds));
    turned.keySet().forEach(track -> track.turn(nowMillis));
    pairs.putAll(turned);
    pairs.putAll(match(unseen, weak, Tracker::costOfWeak));
    pairs.forEach((track, detection) -> track.onSeen(detection, nowMillis));
    List<Track> seen = new ArrayList<>(pairs.keySet());
    unseen.forEach(Track::onMissed);
    List<Track> lost = removeLost();
    for (Detection left : sure) {
      if (tracks.size() < MAX_TRACKS
          && seen.stream()
              .noneMatch(track -> track.last().box().overlap(left.box()) > OVERLAP_OF_DUPLICATE)) {
        String prefix = frameId.substring(0, Math.min(ID_CHARS, frameId.length()));
        Track track = new Track(prefix + "-" + left.index(), left, nowMillis);
        tracks.add(track);
        seen.add(track);
      }
    }
    return new Update(seen, lost);
  }

  private interface PairCost {
    double of(Track track, Detection detection);
  }

  private static double costOfWeak(Track track, Detection weak) {
    return track.isConfirmed() && track.expected().overlap(weak.box()) >= OVERLAP_OF_WEAK_BOX
        ? track.costOf(weak)
        : Double.POSITIVE_INFINITY;
  }

  /** Removes the best pairs from both lists, and returns them. */
  private static Map<Track, Detection> match(
      List<Track> unseen, List<Detection> boxes, PairCost cost) {
    double[][] costs =
        unseen.stream()
            .map(track -> boxes.stream().mapToDouble(box -> cost.of(track, box)).toArray())
            .toArray(double[][]::new);
    int[] boxOfTrack = Assignment.solve(costs, boxes.size(), MAX_COST);
    Map<Track, Detection> pairs = new LinkedHashMap<>();
    for (int i = 0; i < boxOfTrack.length; i++) {
      if (boxOfTrack[i] != Assignment.NONE) {
        pairs.put(unseen.get(i), boxes.get(boxOfTrack[i]));
      }
    }
    unseen.removeAll(pairs.keySet());
    boxes.removeAll(pairs.values());
    return pairs;
  }

  /**
   * Takes a frame that did not run, because it looks like the last one that did. Nothing has moved,
   * so the objects that were there still are.
   */
  Update onUnchanged(long nowMillis) {
    lastMillis = nowMillis;
    List<Track> present =
        tracks.stream().filter(track -> track.isConfirmed() && track.misses() == 0).toList();
    present.forEach(track -> track.rest(nowMillis));
    return new Update(present, removeLost());
  }

  /** False while further frames must run to tell whether an object is new or gone. */
  boolean isSettled() {
    return tracks.stream()
        .allMatch(
            track -> track.misses() == 0 ? track.isConfirmed() : track.misses() >= MAX_MISSES);
  }

  /** Continues after a time without frames. Each object is looked for where it was last. */
  void resume(long nowMillis) {
    lastMillis = nowMillis;
    for (Track track : tracks) {
      track.rest(nowMillis);
      track.predict(SECONDS_OF_A_GAP);
    }
  }

  /** Adds an object that an earlier run followed. Call {@link #resume} before the next frame. */
  Track adopt(String id, Detection last) {
    Track track = new Track(id, last, lastMillis);
    track.onSeen(last, lastMillis);
    tracks.add(track);
    return track;
  }

  private List<Track> removeLost() {
    Predicate<Track> isLost =
        track ->
            track.isConfirmed()
                ? track.misses() >= MAX_MISSES && lastMillis - track.seenMillis() >= patience(track)
                : track.misses() >= MAX_TENTATIVE_MISSES;
    List<Track> lost = tracks.stream().filter(isLost).toList();
    tracks.removeAll(lost);
    return lost;
  }

  private static long patience(Track track) {
    if (track.isOutOfView()) {
      return 0;
    }
    return track.isStanding() ? STANDING_LOST_MILLIS : LOST_MILLIS;
  }
}
