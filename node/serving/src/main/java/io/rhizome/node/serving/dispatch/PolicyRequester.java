// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Answers the questions of this node's engines about a request, from the current policy. */
record PolicyRequester(
    Request request,
    Prompt prompt,
    long deadlineNanos,
    RequestStats stats,
    InFlightBytes.Hold hold,
    ModelAccess access,
    Routing routing,
    Supplier<MembershipView> membership)
    implements Requester {
  private static final String SITE = "site";

  @Override
  public boolean reserve(int bytes) {
    return hold.grow(bytes);
  }

  @Override
  public String tenant() {
    return request.client().tenant();
  }

  @Override
  public Priority priority() {
    return request.priority();
  }

  @Override
  public boolean mayUse(String model) {
    try {
      access.requireModel(tenant(), List.of(model));
      return true;
    } catch (AccessException e) {
      return false;
    }
  }

  @Override
  public Optional<String> checkSite(String site) {
    // An engine has the rights of its node, which routing has checked.
    return Optional.ofNullable(routing.rules(request).about(null).checkRun(place(site)));
  }

  private Place place(String site) {
    MembershipView members = membership.get();
    Member here = members.members().get(members.self());
    if (site.isEmpty() || here == null) {
      return Place.UNKNOWN;
    }
    // The node's own site may have no Site resource; its labels then give the tier.
    Member there =
        site.equals(here.state().labels().get(SITE))
            ? here
            : here.withState(here.state().withLabels(new TreeMap<>(Map.of(SITE, site))));
    return routing.place(there, here);
  }
}
