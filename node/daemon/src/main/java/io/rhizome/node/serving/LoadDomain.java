// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import java.util.function.LongFunction;

/**
 * The requests that compete for the same capacity: those that nodes run themselves, or those that
 * engines answer for one model. The load that they meet at peers says nothing of other requests.
 *
 * @param peers the knowledge of peers that these requests brought
 * @param questions ask peers for the load that these requests meet
 * @param ownLoad the load that they meet at this node
 */
record LoadDomain(
    ClusterViewBuilder all, Peers peers, LoadProbes questions, LongFunction<Load> ownLoad) {
  /** The mesh at that moment, with the load that these requests meet. */
  ClusterView view(long nowNanos) {
    return all.current(nowNanos, peers, ownLoad);
  }
}
