// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.resources.Kind;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The pipelines of this node. Only the {@link PipelineDriver} changes them. Thread-safe. */
public final class LocalPipelines {
  private final PolicyStore store;
  private volatile SortedMap<String, LocalPipeline> byName = new TreeMap<>();

  /** The names of the Pipeline documents from which {@link #byName} was made. */
  private volatile Set<String> applied = Set.of();

  public LocalPipelines(PolicyStore store) {
    this.store = store;
  }

  /** All pipelines that this release can read, by name. */
  SortedMap<String, LocalPipeline> all() {
    return byName;
  }

  void replace(SortedMap<String, LocalPipeline> next, Set<String> documents) {
    byName = next;
    applied = Set.copyOf(documents);
  }

  /** True if the messages of all pipelines in policy are in open queues, or if it has none. */
  boolean hasOpenedMessages() {
    return store.snapshot().list(Kind.PIPELINE.text()).keySet().stream()
            .allMatch(key -> applied.contains(key.name()))
        && byName.values().stream().noneMatch(LocalPipeline::hasUnopenedMessages);
  }
}
