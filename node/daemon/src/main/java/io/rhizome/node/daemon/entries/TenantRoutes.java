// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.dispatch.EngineNames;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** What the routes of a caller's models mean for a client that changes between entries. */
final class TenantRoutes {
  private final Access access;
  private final PolicyRouting routing;
  private final SortedSet<String> unrepeatable = new TreeSet<>();

  /** The rules that let requests pass this node. */
  private final Set<RouteRules> satisfiedHere = new HashSet<>();

  TenantRoutes(
      Access access,
      PolicyRouting routing,
      ModelNames names,
      EngineNames engineNames,
      Caller caller,
      MembershipView view) {
    this.access = access;
    this.routing = routing;
    Place here = view.member(view.self()).map(this::place).orElse(Place.UNKNOWN);
    Set<String> known = names.aliases();
    view.members().values().stream()
        .flatMap(member -> member.state().models().stream())
        .map(Residency::model)
        .forEach(known::add);
    for (String name : known) {
      Target target = names.current(name, 0);
      if (!isVisible(caller, target)) {
        continue;
      }
      Request request =
          target.entering(0).withClient(new Request.Client(caller.tenant(), caller.origin(), ""));
      RouteRules rules = routing.rules(request).closedFor("");
      if (rules.checkTransit(here) == null) {
        satisfiedHere.add(rules);
      }
      if (!routing.limits(request).repeatable()) {
        unrepeatable.add(name);
        unrepeatable.addAll(engineNames.ownNames(name));
      }
    }
  }

  private boolean isVisible(Caller caller, Target target) {
    try {
      access.requireVisible(caller, target.names());
      return true;
    } catch (AccessException e) {
      return false;
    }
  }

  private Place place(Member member) {
    return routing.place(member, member);
  }

  /** Returns false if entering there would take requests out of a zone that they are in here. */
  boolean mayEnterAt(Member member) {
    Place there = place(member);
    return satisfiedHere.stream().allMatch(rules -> rules.checkTransit(there) == null);
  }

  List<String> unrepeatableModels() {
    return List.copyOf(unrepeatable);
  }
}
