// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Prefill;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What an entry node remembers of one model's prompts: which holder answered which, how long
 * prefills take, and what the holders expect of their engines. It stands in for the holders that
 * are not asked or cannot answer. Thread-safe.
 */
public final class PromptHistory {
  /** The speed assumed until a holder reports its own: 1,000 tokens a second. */
  private static final double ASSUMED_NANOS_PER_BYTE = 250_000;

  private static final double SMOOTHING = 0.2;

  private static final int MAX_FORECASTS = 64;

  /** For this long, a forecast knows better than gossip whether the model is loaded. */
  private static final long FRESH_NANOS = 1_000_000_000L;

  /** The latest answer of each holder, the oldest first. */
  private final Map<NodeId, Heard> heard = new LinkedHashMap<>();

  private record Heard(long atNanos, @Nullable Forecast forecast) {}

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

  /** Records a holder's answer to a probe; {@code forecast} is null if it had none. */
  public synchronized void onForecast(long nowNanos, NodeId holder, @Nullable Forecast forecast) {
    heard.remove(holder);
    heard.put(holder, new Heard(nowNanos, forecast));
    if (heard.size() > MAX_FORECASTS) {
      heard.remove(heard.keySet().iterator().next());
    }
  }

  synchronized boolean hasHeard(NodeId holder) {
    return heard.containsKey(holder);
  }

  /** Returns the latest forecast of each holder. */
  synchronized Map<NodeId, Forecast> forecasts(long nowNanos, Predicate<NodeId> isLoaded) {

    Map<NodeId, Forecast> forecasts = new TreeMap<>();
    heard.forEach((holder, last) -> {
      Forecast forecast = last.forecast();
      if (forecast != null) {
        boolean fresh = nowNanos - last.atNanos() < FRESH_NANOS;
        forecasts.put(holder, fresh ? forecast : forecast.outdated(isLoaded.test(holder)));
      }
    });
    return forecasts;
  }
}
