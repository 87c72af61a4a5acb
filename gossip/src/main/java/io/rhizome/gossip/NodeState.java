// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The slowly changing state that a node advertises. Load is reported on responses and rejections
 * instead, which is fresher than gossip.
 *
 * @param mesh the address for peers, over TCP (gRPC with mutual TLS) and UDP (gossip)
 * @param api the public gRPC address
 * @param labels free-form labels such as {@code name}, {@code site}, {@code region}, {@code tier}
 * @param models the models held, sorted by name and version
 */
public record NodeState(
    Endpoint mesh, Endpoint api, SortedMap<String, String> labels, List<Residency> models) {

  public NodeState {
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    models = List.copyOf(models);
  }

  /** Returns a copy with the given labels. */
  public NodeState withLabels(SortedMap<String, String> other) {
    return new NodeState(mesh, api, other, models);
  }
}
