// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.placement.PlacementNode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Answers where a pipeline may run, and where its inputs and results may be. Thread-safe. */
public record PipelineSites(
    Supplier<MembershipView> membership, PolicyRouting routing, ModelNames names) {

  /** The usable nodes of a pipeline's site that may become its owner, in rendezvous order. */
  List<NodeId> candidates(PipelineSpec spec) {
    return candidatesAmong(spec, usableAtSite(spec));
  }

  /**
   * Whether the claim of a node counts. A claim shows that its sender runs, even if gossip holds it
   * for dead, as after a missed key rotation. Otherwise two owners would take the broker's session
   * from each other in turn.
   */
  boolean mayClaim(PipelineSpec spec, NodeId sender) {
    Stream<Member> deadSender =
        atSite(spec)
            .filter(member -> member.id().equals(sender) && member.status() == Member.Status.DEAD);
    return candidatesAmong(spec, Stream.concat(usableAtSite(spec), deadSender)).contains(sender);
  }

  /**
   * Whether a node is at a pipeline's site and has the rights to it. Its release and its notes then
   * count, although it may have stopped, or the document may select other nodes by now.
   */
  boolean mayHaveRun(PipelineSpec spec, NodeId node) {
    return atSite(spec).anyMatch(member -> member.id().equals(node))
        && checkRights(spec, node).isEmpty();
  }

  /**
   * Returns why a node may not hand over a pipeline's results. Any site may run a pipeline without
   * a source.
   */
  Optional<String> checkResultSender(PipelineSpec spec, NodeId sender) {
    return checkRights(spec, sender)
        .or(() ->
            spec.source() == null || mayHaveRun(spec, sender)
                ? Optional.empty()
                : Optional.of("outside the pipeline's site"));
  }

  private List<NodeId> candidatesAmong(PipelineSpec spec, Stream<Member> members) {
    return Ownership.candidates(
        spec.name(),
        members
            .filter(member ->
                spec.selects(
                    PlacementNode.labels(member.state().labels(), routing.place(member, member))))
            .map(Member::id)
            .filter(node -> checkRights(spec, node).isEmpty())
            .toList());
  }

  /**
   * Returns why a node's rights keep a pipeline from it. They must include the tenant and each
   * step's model.
   */
  Optional<String> checkRights(PipelineSpec spec, NodeId node) {
    return spec.models().stream()
        .map(name -> routing.checkNode(node, spec.tenant(), names.current(name, 0).model()))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /** The usable nodes that may have queued messages of a pipeline, as owners of any version. */
  List<NodeId> possibleOwners(PipelineSpec spec) {
    return usableAtSite(spec)
        .map(Member::id)
        .filter(node -> checkRights(spec, node).isEmpty())
        .toList();
  }

  boolean isUsable(NodeId node) {
    return membership.get().member(node).filter(member -> member.status().usable()).isPresent();
  }

  boolean isAtSite(PipelineSpec spec, NodeId node) {
    return usableAtSite(spec).anyMatch(member -> member.id().equals(node));
  }

  private Stream<Member> usableAtSite(PipelineSpec spec) {
    return atSite(spec).filter(member -> member.status().usable());
  }

  private Stream<Member> atSite(PipelineSpec spec) {
    return membership.get().members().values().stream()
        .filter(member -> member.state().labels().getOrDefault("site", "").equals(spec.site()));
  }

  /** Returns why policy keeps a pipeline's data from a node. A step may call another pipeline. */
  Optional<String> checkDataLocation(
      PipelineSpec spec, Map<String, LocalPipeline> pipelines, NodeId node) {
    Set<String> used = new TreeSet<>(spec.models());
    used.add(spec.name());
    spec.models().stream()
        .map(model -> pipelines.get(names.current(model, 0).model()))
        .filter(Objects::nonNull)
        .forEach(called -> used.addAll(called.spec.models()));
    return checkRights(spec, node).or(() -> checkViewer(used, spec.tenant(), node));
  }

  /**
   * Returns the route's rule that keeps a pipeline's frames and results from a node.
   *
   * @param used the names of the pipeline and of all models that see its inputs
   */
  Optional<String> checkViewer(Collection<String> used, String tenant, NodeId node) {
    Member member = membership.get().member(node).orElse(null);
    Place place = member == null ? Place.UNKNOWN : routing.place(member, member);
    return used.stream()
        .map(name -> rules(names.current(name, 0), tenant).closedFor("").checkTransit(place))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /**
   * Returns a refusal if a step would escape the routes of its pipeline, or of the pipeline that
   * read the input. A request carries one alias only, so a step that names an alias cannot carry
   * the pipeline's name too.
   */
  Optional<String> checkRun(PipelineSpec spec, Sender.Step steps) {
    Optional<String> own = findLaxStep(spec, steps, new Target(spec.name(), 0, steps.pipeline()));
    return steps.calledAs().isEmpty() || steps.readBy().isEmpty()
        ? own
        : own.or(() -> findLaxStep(spec, steps, new Target(steps.readBy(), 0)));
  }

  private Optional<String> findLaxStep(PipelineSpec spec, Sender.Step steps, Target pipeline) {
    String tenant = steps.caller().tenant();
    RouteRules wanted = rules(pipeline, tenant);
    return spec.models().stream()
        .filter(model ->
            !rules(names.current(model, 0).orAlias(steps.pipeline()), tenant).confinesLike(wanted))
        .findFirst()
        .map(model ->
            "a Route restricts pipeline '%s' more than its step '%s'; add the same Route for that name"
                .formatted(pipeline.model(), model));
  }

  /** Returns the routes alone, because rights name models and not pipelines. */
  private RouteRules rules(Target target, String tenant) {
    return routing
        .rules(target.entering(0).withClient(new Request.Client(tenant, "", "")))
        .about(null);
  }
}
