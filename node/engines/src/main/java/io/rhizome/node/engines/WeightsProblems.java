// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.engines.EngineWeights.Own;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.mesh.paths.PeerPaths;
import io.rhizome.text.Printable;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Tells operators and clients of the engines that a name keeps apart. Thread-safe. */
final class WeightsProblems {
  /** The digits of a digest that a suggested name ends with. */
  private static final int NAME_DIGITS = 6;

  private final EngineWeights weights;
  private final Supplier<MembershipView> membership;

  WeightsProblems(EngineWeights weights, Supplier<MembershipView> membership) {
    this.weights = weights;
    this.membership = membership;
  }

  /** Returns a problem for each of these names that keeps an engine of this node apart. */
  List<Problem> of(List<Residency> advertised) {
    return advertised.stream()
        .flatMap(held ->
            weights.own(held.model()).stream()
                .filter(Own::isServed)
                .flatMap(own -> fault(own).map(fault -> problem(own, fault)).stream())
                .limit(1))
        .toList();
  }

  /** Says why a model does not answer for its name; empty if it does. */
  Optional<String> fault(Own own) {
    String difference = weights.otherVectors(own);
    if (!difference.isEmpty()) {
      return Optional.of(otherVectors(own, difference));
    }
    return onlyEmbeds(own) && weights.vectors(own).isPresent()
        ? Optional.empty()
        : weights.otherWeights(own).map(kept -> otherWeights(own, kept));
  }

  private static boolean onlyEmbeds(Own own) {
    EngineModelInfo info = own.engine().known().report().details().get(own.model().ownName());
    return info != null
        && info.getCapabilitiesList().contains("embedding")
        && !info.getCapabilitiesList().contains("completion");
  }

  static String otherWeights(Own own, Weights kept) {
    return "'%s' keeps the weights %s, but the engine has %s"
        .formatted(own.name(), kept, own.model().weights());
  }

  static String otherVectors(Own own, String difference) {
    return "'%s' keeps its vectors, but the engine gives others, with %s"
        .formatted(own.name(), difference);
  }

  /** Returns the error for a client, which does not learn the engine's address. */
  String refusal(Own own, String fault) {
    return "%s; to change the name, an operator runs `rhizome engine use %s --on %s`"
        .formatted(fault, own.name(), nodeName());
  }

  private Problem problem(Own own, String fault) {
    String place = "--engine %s --on %s".formatted(Printable.shellWord(own.url()), nodeName());
    boolean embeds = weights.of(own.name()).vectors().isPresent() || onlyEmbeds(own);
    return ProblemKind.VERSION_CONFLICT.of(
        own.name(),
        "",
        "%s of %s is kept apart: %s".formatted(own.url(), nodeName(), fault),
        "to give the name this engine's weights%s, run `rhizome engine use %s %s`; to serve them under a name of their own, run `rhizome engine rename %s %s %s`"
            .formatted(
                embeds ? ", after which search indexes must be built again" : "",
                own.name(),
                place,
                own.name(),
                suggestedName(own),
                place));
  }

  private String suggestedName(Own own) {
    String digest =
        weights
            .vectors(own)
            .filter(vectors -> weights.otherWeights(own).isEmpty())
            .map(Weights::of)
            .or(() -> Optional.ofNullable(own.model().origin().weights()))
            .map(each -> each.digest().substring(0, NAME_DIGITS))
            .orElse("other");
    return ModelNaming.meshName(own.name() + "-" + digest);
  }

  private String nodeName() {
    MembershipView members = membership.get();
    return Printable.shellWord(PeerPaths.nameOf(members, members.self()));
  }
}
