// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.routers.HotCold;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A routing that tests configure without a policy store. */
public final class PlainRouting implements Routing {
  public volatile RouteLimits limits = RouteLimits.NONE;
  final Map<NodeId, Place> places = new HashMap<>();
  private Router router = new HotCold();
  private RouteRules rules = RouteRules.NONE;
  private String openSite = "(none)";

  /** From now on models may be loaded on demand. */
  void loadOnDemand() {
    rules = RouteRules.NONE.loadingOnDemand(true);
  }

  /** Excludes a site from routing. */
  void avoids(String site) {
    openSite = site;
    rules = new RouteRules(List.of(), List.of(), 1);
  }

  /** Replaces the router. */
  void chooses(Router other) {
    router = other;
  }

  @Override
  public Router router(Request request) {
    return router;
  }

  @Override
  public Router engineRouter(Request request) {
    return router;
  }

  @Override
  public List<Router> routers() {
    return List.of(router);
  }

  @Override
  public List<Router> engineRouters() {
    return routers();
  }

  @Override
  public RouteRules rules(Request request) {
    return rules;
  }

  @Override
  public RouteLimits limits(Request request) {
    return limits;
  }

  @Override
  public Place place(Member member, Member from) {
    String site = member.state().labels().getOrDefault("site", "");
    return places.getOrDefault(
        member.id(), new Place("", site, "", "", site.equals(openSite) ? 0 : 4));
  }
}
