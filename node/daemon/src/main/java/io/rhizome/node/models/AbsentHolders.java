// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Knows which models the dead and departed nodes had, for as long as the membership remembers those
 * nodes. Thread-safe; does not block.
 */
public final class AbsentHolders {
  private final Supplier<MembershipView> membership;

  /**
   * A model that an absent node had when it was last seen.
   *
   * @param site empty if the node has none
   */
  public record Holding(NodeId node, String site, Residency model) {}

  public AbsentHolders(Supplier<MembershipView> membership) {
    this.membership = membership;
  }

  /** Returns the models that absent nodes served or stored, those of their engines included. */
  public Stream<Holding> all() {
    return membership.get().members().values().stream()
        .filter(member -> !member.status().usable())
        .flatMap(
            member ->
                member.state().models().stream()
                    .map(
                        held ->
                            new Holding(
                                member.id(),
                                member.state().labels().getOrDefault("site", ""),
                                held)));
  }
}
