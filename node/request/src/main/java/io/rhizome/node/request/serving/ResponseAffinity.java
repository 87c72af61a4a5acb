// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.core.engines.AttachedEngines;
import io.rhizome.node.core.engines.EnginePaths;
import io.rhizome.node.core.engines.ResponseOrigin;
import io.rhizome.scheduler.Request;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Steers a request that names a stored response to the node whose engine keeps it, and embeddings
 * to the nodes with the chosen weights.
 */
final class ResponseAffinity {
  private ResponseAffinity() {}

  /**
   * Returns the request with only that node as its holder. If the engine has left the mesh, any
   * engine may answer: it reports the id as unknown, unless it needs no state.
   */
  static Request apply(InboundStream inbound, MembershipView members, AttachedEngines engines) {
    Request request = inbound.request();
    if (request.isEntering() && EnginePaths.embeds(inbound.message())) {
      return request.withPath(request.path().withOnly(engines.embedders(request.model())));
    }
    return request.isEntering()
        ? ResponseOrigin.inRequest(inbound.message())
            .map(origin -> apply(request, origin, members))
            .orElse(request)
        : request;
  }

  private static Request apply(Request request, ResponseOrigin origin, MembershipView members) {
    SortedSet<NodeId> keepers = new TreeSet<>();
    for (Member member : members.members().values()) {
      if (origin.isAt(member, request.model())) {
        keepers.add(member.id());
      }
    }
    return request.withPath(request.path().withOnly(keepers));
  }
}
