// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import static io.rhizome.node.pipelines.objects.AxisFilter.square;

/** One object as the {@link Tracker} follows it. Tracks are compared by identity. */
public final class Track {
  /** The usual error of a box's width and height, as a natural logarithm. Arms and legs move. */
  private static final double WIDTH_JITTER = 0.25;

  private static final double HEIGHT_JITTER = 0.15;

  /** The weight of a new box in the expected width and height. */
  private static final double SHAPE_GAIN = 0.4;

  /** A box is never this object if it is more sizes than this from where that is expected. */
  private static final double MAX_DISTANCE = 2.5;

  /** A box of another label needs this overlap. Detectors waver between car and truck. */
  private static final double OVERLAP_OF_OTHER_LABEL = 0.6;

  private static final double COST_OF_OTHER_LABEL = 4;

  /**
   * An object that has turned overlaps its last box this much, or moved at most this many sizes a
   * second.
   */
  private static final double OVERLAP_AFTER_TURN = 0.2;

  private static final double SPEED_AFTER_TURN = 2;

  /** An object stands if it moves fewer sizes a second than this. */
  private static final double STANDING_SPEED = 0.25;

  private final String id;
  private final String label;
  private AxisFilter x;
  private AxisFilter y;
  private double width;
  private double height;
  private Detection last;
  private long seenMillis;
  private boolean confirmed;
  private int misses;

  Track(String id, Detection first, long nowMillis) {
    this.id = id;
    label = first.label();
    last = first;
    seenMillis = nowMillis;
    width = first.box().width();
    height = first.box().height();
    x = new AxisFilter(first.box().centreX(), size());
    y = new AxisFilter(first.box().centreY(), size());
  }

  public String id() {
    return id;
  }

  /** The label of its first box. It stays, so that an object leaves as what it entered. */
  String label() {
    return label;
  }

  /** Its latest box. */
  public Detection last() {
    return last;
  }

  /** True once a second frame has shown it. */
  public boolean isConfirmed() {
    return confirmed;
  }

  long seenMillis() {
    return seenMillis;
  }

  /** The frames in a row that ran and did not show it. */
  int misses() {
    return misses;
  }

  boolean isStanding() {
    return Math.hypot(x.velocity(), y.velocity()) < STANDING_SPEED * size();
  }

  boolean isOutOfView() {
    return Math.min(x.position(), y.position()) < 0 || Math.max(x.position(), y.position()) > 1;
  }

  private double size() {
    return Math.sqrt(width * height);
  }

  Box expected() {
    return Box.around(x.position(), y.position(), width, height);
  }

  void predict(double seconds) {
    x.predict(seconds, size());
    y.predict(seconds, size());
  }

  /** Returns how unlikely it is that a box shows this object; infinite if it cannot. */
  double costOf(Detection detection) {
    Box box = detection.box();
    boolean sameLabel = detection.label().equals(label);
    double distance = Math.hypot(box.centreX() - x.position(), box.centreY() - y.position());
    if (distance > MAX_DISTANCE * size()
        || (!sameLabel && expected().overlap(box) < OVERLAP_OF_OTHER_LABEL)) {
      return Double.POSITIVE_INFINITY;
    }
    return x.surprise(box.centreX(), size())
        + y.surprise(box.centreY(), size())
        + square(Math.log(box.width() / width) / WIDTH_JITTER)
        + square(Math.log(box.height() / height) / HEIGHT_JITTER)
        + (sameLabel ? 0 : COST_OF_OTHER_LABEL);
  }

  /**
   * Returns the cost of a box for an object that has stopped, started or turned since its last
   * frame.
   */
  double costOfTurn(Detection detection, double seconds) {
    Box before = last.box();
    Box box = detection.box();
    double sizes =
        Math.hypot(box.centreX() - before.centreX(), box.centreY() - before.centreY()) / size();
    boolean near =
        before.overlap(box) >= OVERLAP_AFTER_TURN
            || (sizes <= Math.min(MAX_DISTANCE, SPEED_AFTER_TURN * seconds)
                && Math.abs(Math.log(box.size() / size())) < WIDTH_JITTER);
    return near
            && misses == 0
            && !(before.isCut() && isOutOfView())
            && detection.label().equals(label)
        ? sizes
        : Double.POSITIVE_INFINITY;
  }

  void onSeen(Detection detection, long nowMillis) {
    Box box = detection.box();
    x.correct(box.centreX(), size());
    y.correct(box.centreY(), size());
    width += SHAPE_GAIN * (box.width() - width);
    height += SHAPE_GAIN * (box.height() - height);
    last = detection;
    seenMillis = nowMillis;
    confirmed = true;
    misses = 0;
  }

  /** Forgets the course, which did not lead to the next box, and predicts again. */
  void turn(long nowMillis) {
    long sinceMillis = nowMillis - seenMillis;
    rest(nowMillis);
    predict(sinceMillis / 1e3);
  }

  void onMissed() {
    misses++;
  }

  /** Counts the object as seen at its latest box, from where it may move in any direction. */
  void rest(long nowMillis) {
    x = new AxisFilter(last.box().centreX(), size());
    y = new AxisFilter(last.box().centreY(), size());
    seenMillis = nowMillis;
  }
}
