// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.scheduler.Request;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Steers a request to the nodes with its name's weights, and one that names a stored response to
 * the node whose engine keeps it.
 */
final class ResponseAffinity {
  private ResponseAffinity() {}

  /** Returns the message with the entry node's decisions on its name, which holders obey. */
  static EngineRequest withKeptWeights(InboundRequest inbound, AttachedEngines engines) {
    EngineRequest message = inbound.forEngine().message();
    String kept =
        inbound.request().isEntering() ? engines.keptWeights(inbound.request().model()) : "";
    if (kept.isEmpty()) {
      return message;
    }
    Map<String, String> headers = new HashMap<>(message.headers());
    headers.put(NameWeights.HEADER, kept);
    return new EngineRequest(message.method(), message.path(), headers, message.body());
  }

  /**
   * Returns the request with only those nodes as its holders. A part of a shared request stays with
   * the holder that it has. If the engine of a stored response has left the mesh, another may
   * answer: it reports the id as unknown, unless it needs no state.
   */
  static Request apply(InboundRequest inbound, MembershipView members, AttachedEngines engines) {
    Request request = inbound.request();
    if (!request.isEntering() || !request.path().only().isEmpty()) {
      return request;
    }
    SortedSet<NodeId> only =
        ResponseOrigin.inRequest(inbound.forEngine().message())
            .map(origin -> keepers(request, origin, members))
            .filter(keepers -> !keepers.isEmpty())
            .orElseGet(() ->
                engines.eligibleHolders(
                    request.model(), EnginePaths.embeds(inbound.forEngine().message())));
    return only.isEmpty() ? request : request.withPath(request.path().withOnly(only));
  }

  private static SortedSet<NodeId> keepers(
      Request request, ResponseOrigin origin, MembershipView members) {
    SortedSet<NodeId> keepers = new TreeSet<>();
    for (Member member : members.members().values()) {
      if (origin.isAt(member, request.model())) {
        keepers.add(member.id());
      }
    }
    return keepers;
  }
}
