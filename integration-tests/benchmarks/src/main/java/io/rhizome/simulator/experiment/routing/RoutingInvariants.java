// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.simulator.routing.ClientRequest;
import io.rhizome.simulator.routing.RequestObserver;
import io.rhizome.simulator.routing.RoutingMesh;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** Counts requests that reach a node forbidden by policy, loop, end late or end twice. */
final class RoutingInvariants implements RequestObserver {
  private final InconsistentKnowledge knowledge;
  private final BitSet ended = new BitSet();
  private long forbidden;
  private long loops;
  private long late;
  private long twice;
  private long answered;
  private long relayed;
  private long hash = 7;

  RoutingInvariants(InconsistentKnowledge knowledge) {
    this.knowledge = knowledge;
  }

  @Override
  public void onPayload(int node, Request request) {
    RouteRules rules = knowledge.rules(request);
    if (rules.checkTransit(knowledge.place(node)) != null) {
      forbidden++;
    }
    NodeId here = RoutingMesh.id(node);
    if (request.path().visited().contains(here) || request.path().hopLimit() < 0) {
      loops++;
    }
    relayed += request.path().target() == null ? 0 : 1;
  }

  @Override
  public void onRun(int node, Request request, long number) {
    if (knowledge.rules(request).checkRun(knowledge.place(node)) != null) {
      forbidden++;
    }
  }

  @Override
  public void onEnded(long nowNanos, ClientRequest call, Failure.@Nullable Kind failure) {
    int number = (int) call.number();
    twice += ended.get(number) ? 1 : 0;
    ended.set(number);
    late += nowNanos > call.deadlineNanos() ? 1 : 0;
    answered += failure == null ? 1 : 0;
    hash = (hash ^ nowNanos) * 0x100000001b3L + call.number();
  }

  /** Returns how often a request reached or ran on a forbidden node. */
  long forbidden() {
    return forbidden;
  }

  /** Returns how often a request revisited a node or exceeded its hop limit. */
  long loops() {
    return loops;
  }

  /** Returns how many of {@code all} requests ended after their deadline or never. */
  long late(long all) {
    return late + all - ended.cardinality();
  }

  long twice() {
    return twice;
  }

  long answered() {
    return answered;
  }

  /** Returns how often a request was sent to a relay. */
  long relayed() {
    return relayed;
  }

  long hash() {
    return hash;
  }
}
