// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.coordinate.Coordinate;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The measurements of another site's link, which all its members share. */
public final class RemoteSite {
  public final String name;

  /** The smoothed round-trip time; -1 before the first sample. */
  public long rttNanos = -1;

  /** The coordinate of the member that answered last; null before the first sample. */
  @Nullable Coordinate coordinate;

  /** The time of the last sign of life of any member. */
  public long heardNanos = Long.MIN_VALUE / 2;

  /** The members if the site is a leaf; otherwise empty. */
  final Set<Peer> leafMembers = new LinkedHashSet<>();

  /** The time at which the ping of the last sample was sent. */
  private long sampleSentNanos;

  RemoteSite(String name) {
    this.name = name;
  }

  /**
   * Adds a sample. Samples may be minutes apart, so each has half the weight. A ping that a later
   * one has overtaken is ignored: it waited at its member, which may have been suspended, and not
   * on the link.
   */
  public void onRoundTrip(long sentNanos, long nanos, @Nullable Coordinate theirs) {
    if (rttNanos >= 0 && sentNanos - sampleSentNanos < 0) {
      return;
    }
    sampleSentNanos = sentNanos;
    rttNanos = Math.max(1, rttNanos < 0 ? nanos : (rttNanos + nanos) / 2);
    coordinate = theirs == null ? coordinate : theirs;
  }
}
