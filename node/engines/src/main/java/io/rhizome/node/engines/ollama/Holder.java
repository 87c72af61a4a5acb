// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.ModelOrigin;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A member that advertises a model of an Ollama.
 *
 * @param model the model's name in the mesh
 */
record Holder(Member member, String model, ModelOrigin origin) {
  /** Lists the models of all Ollamas, also of members that are away. */
  static Stream<Holder> all(MembershipView view) {
    return view.members().values().stream()
        .filter(member -> member.status() != Member.Status.LEFT)
        .flatMap(member ->
            member.state().models().stream()
                .filter(Holder::isOfOllama)
                .map(held -> new Holder(member, held.model(), EngineResidency.origin(held))));
  }

  /** Lists the holders of a model. Like Ollama, it ignores the case of the name. */
  static List<Holder> of(String model, MembershipView view) {
    return all(view).filter(holder -> holder.model().equalsIgnoreCase(model)).toList();
  }

  private static boolean isOfOllama(Residency held) {
    return EngineResidency.weights(held).filter(weights -> weights.source().isOllama()).isPresent();
  }

  static String names(List<Holder> holders) {
    return holders.stream().map(Holder::name).sorted().limit(5).collect(Collectors.joining(", "));
  }

  NodeId id() {
    return member.id();
  }

  String name() {
    return member.state().labels().getOrDefault("name", member.id().shortName());
  }
}
