// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

/** The running counts behind {@link SwimCounters}. */
public final class MutableSwimCounters {
  public long refutations;
  public long recordsRejected;
  public long recordsOverCap;
  public long membersDied;
  public long suspicionsIgnored;

  public SwimCounters snapshot() {
    return new SwimCounters(
        refutations, recordsRejected, recordsOverCap, membersDied, suspicionsIgnored);
  }
}
