// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.Member;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.routing.PolicyRouting;

/** Keeps the samples of requests within a site's residency zone and security level. */
public final class SampleCalls {
  private SampleCalls() {}

  /**
   * Restricts the relays of calls that carry samples between the nodes of a site. Such calls need a
   * relay only if the direct link is broken.
   */
  public static PeerCalls of(
      PeerCalls peers, String site, Membership membership, PolicyRouting routing) {
    return peers.restrictRelays(peer ->
        relay -> {
          Member member = membership.get().members().get(peer);
          return member != null
                  && member.state().labels().getOrDefault("site", "").equals(site)
                  && !routing.mayCarry(member, relay)
              ? "a site's samples stay within its residencyZone and securityLevel"
              : null;
        });
  }
}
