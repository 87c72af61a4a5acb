// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

/** The running counts behind {@link SwimCounters}. */
final class MutableSwimCounters {
  long refutations;
  long recordsRejected;
  long recordsOverCap;
  long membersDied;
  long suspicionsIgnored;

  SwimCounters snapshot() {
    return new SwimCounters(
        refutations, recordsRejected, recordsOverCap, membersDied, suspicionsIgnored);
  }
}
