// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Prefill;

/**
 * What an entry node remembers of one model's prompts: which holder answered which, and how long
 * prefills take. It stands in for the holders that are not asked or cannot answer. Thread-safe.
 */
public final class PromptHistory {
  /** The speed assumed until a holder reports its own: 1,000 tokens a second. */
  private static final double ASSUMED_NANOS_PER_BYTE = 250_000;

  private static final double SMOOTHING = 0.2;

  private final PrefixIndex index;
  private final int modelHash;

  /** The means over all holders; 0 until one has reported. */
  private double nanosPerByte;

  private double typicalBytes;

  /** Creates an empty history that keeps its prefixes in {@code index}. */
  public PromptHistory(PrefixIndex index, String model) {
    this.index = index;
    this.modelHash = model.hashCode();
  }

  /** Records that a holder has begun a successful answer to a prompt. */
  public void onAnswered(NodeId holder, Prompt prompt) {
    index.add(scope(holder), prompt, 0);
  }

  /** Returns the length of the longest prefix that this node has sent to the holder. */
  int sentBytes(NodeId holder, Prompt prompt) {
    return Prompt.prefixBytes(index.match(scope(holder), prompt).length);
  }

  private int scope(NodeId holder) {
    return modelHash ^ holder.hashCode();
  }

  /** Records a holder's speed, unless it has not measured one. */
  synchronized void onReport(CacheReport report, long serviceNanos) {
    if (serviceNanos > 0 && report.typicalBytes() > 0) {
      double weight = typicalBytes == 0 ? 1 : SMOOTHING;
      double reported = new Prefill(0, 0, report.typicalBytes()).nanosPerByte(serviceNanos);
      nanosPerByte += weight * (reported - nanosPerByte);
      typicalBytes += weight * (report.typicalBytes() - typicalBytes);
    }
  }

  synchronized double nanosPerByte() {
    return typicalBytes == 0 ? ASSUMED_NANOS_PER_BYTE : nanosPerByte;
  }

  synchronized long typicalBytes() {
    return (long) typicalBytes;
  }
}
