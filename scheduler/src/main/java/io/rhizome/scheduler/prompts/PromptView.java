// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.SlowStart;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** A cluster view for one request, with the prefill and the forecast at each holder. */
record PromptView(
    ClusterView view, Supplier<Map<NodeId, Prefill>> known, Map<NodeId, Forecast> forecasts)
    implements ClusterView {
  @Override
  public Map<NodeId, Prefill> prefills() {
    return known.get();
  }

  @Override
  public NodeId self() {
    return view.self();
  }

  @Override
  public long nowNanos() {
    return view.nowNanos();
  }

  @Override
  public Holders holders(String model) {
    return view.holders(model);
  }

  @Override
  public Optional<NodeView> node(NodeId id) {
    return view.node(id);
  }

  @Override
  public String name(NodeId id) {
    return view.name(id);
  }

  @Override
  public long retryNanos(NodeId holder, Request request) {
    return view.retryNanos(holder, request);
  }

  @Override
  public SlowStart slowStart() {
    return view.slowStart();
  }

  @Override
  public List<NodeId> relays(NodeId id) {
    return view.relays(id);
  }

  @Override
  public List<NodeId> relays(NodeId id, RouteRules rules) {
    return view.relays(id, rules);
  }

  @Override
  public long modelNanos(NodeId id, String model) {
    return view.modelNanos(id, model);
  }

  @Override
  public boolean isMetered(NodeId id) {
    return view.isMetered(id);
  }

  @Override
  public RouteRules rules(Request request) {
    return view.rules(request);
  }
}
