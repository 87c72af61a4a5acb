// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds failing requests for which a new release is to blame. Only failures within this node count:
 * those of a model that it served before the switch, and its own defects. Invalid input, overload,
 * absent peers and attached engines say nothing about a release. Not thread-safe.
 */
final class RequestFailures {
  /** Stands for all requests, of which those count as failed that met a defect of the node. */
  private static final String NODE = "node";

  private static final int SAMPLE_REQUESTS = 10;

  /** Each check takes at most one sample, so a single burst is not enough. */
  private static final int BAD_SAMPLES = 3;

  private final Map<String, Count> sampled = new TreeMap<>();
  private final Map<String, Integer> badInARow = new TreeMap<>();

  /** The requests since the start of the process. */
  record Count(long succeeded, long failed) {
    /** True if over 1 in 100 failed, which is too many to tell anything about the next release. */
    boolean isFailing() {
      return 99 * failed > succeeded;
    }
  }

  /** Returns the counts of the node, and of its models by their ids. */
  static SortedMap<String, Count> count(RequestCounters counters, List<Residency> models) {
    SortedMap<String, Count> counts = new TreeMap<>();
    counts.put(
        NODE,
        new Count(counters.served() + counters.forwarded(), counters.failed(ErrorCode.INTERNAL)));
    var byModel = counters.models();
    for (Residency held : models) {
      ModelCounters own = byModel.get(new RequestCounters.ModelKey(held.model(), held.version()));
      if (own != null) {
        counts.put(
            held.manifest(), new Count(own.succeeded(), own.failed(ModelCounters.Reason.BACKEND)));
      }
    }
    return counts;
  }

  /** Returns what fails too often before a switch to tell anything after it. */
  static List<String> failingAlready(SortedMap<String, Count> counts) {
    return counts.entrySet().stream()
        .filter(each -> each.getValue().isFailing())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Takes the samples that are full. Returns true if most requests failed in three in a row. */
  boolean check(SortedMap<String, Count> counts, SwitchRecord before) {
    counts.forEach((id, now) -> {
      Count last = sampled.getOrDefault(id, new Count(0, 0));
      long failed = now.failed() - last.failed();
      long succeeded = now.succeeded() - last.succeeded();
      boolean judged =
          (id.equals(NODE) || before.models().contains(id)) && !before.failing().contains(id);
      if (judged && failed + succeeded >= SAMPLE_REQUESTS) {
        sampled.put(id, now);
        badInARow.put(id, failed > succeeded ? badInARow.getOrDefault(id, 0) + 1 : 0);
      }
    });
    return badInARow.values().stream().anyMatch(bad -> bad >= BAD_SAMPLES);
  }
}
