// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.continuation.PlainRequest;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.ingress.RequestHints;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.Estimate;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.v1.ExplainRequest;
import io.rhizome.v1.ExplainResponse;
import io.rhizome.v1.ExplainedChange;
import io.rhizome.v1.ExplainedHolder;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Explains how a request would be routed. Thread-safe. */
public final class RouteExplainer {
  private static final int DEFAULT_BYTES = 1_000;
  private static final String PAUSED = "paused";

  private final Serving serving;
  private final ModelNames names;
  private final Supplier<MembershipView> membership;
  private final NodeId self;
  private final String region;
  private final EventLoops loops;
  private final BiFunction<NodeId, Predicate<NodeId>, MeshChannels.PathText> paths;

  /**
   * Creates an explainer.
   *
   * @param region this node's region, the default origin of requests
   */
  public RouteExplainer(
      Serving serving,
      ModelNames names,
      Supplier<MembershipView> membership,
      NodeId self,
      String region,
      EventLoops loops,
      BiFunction<NodeId, Predicate<NodeId>, MeshChannels.PathText> paths) {
    this.paths = paths;
    this.loops = loops;
    this.serving = serving;
    this.names = names;
    this.membership = membership;
    this.self = self;
    this.region = region;
  }

  /** Takes time linear in the size of the body, and then waits for the holders without blocking. */
  CompletableFuture<ExplainResponse> explain(ExplainRequest asked) throws MalformedException {
    if (asked.getModel().isEmpty()) {
      throw new MalformedException("model is missing");
    }
    if (asked.getVersion() < 0 || asked.getBytes() < 0) {
      throw new MalformedException("version and bytes must not be negative");
    }
    RequestHints hints =
        RequestHints.of(asked.getPriority().isEmpty() ? null : asked.getPriority(), null);
    Target target = names.current(asked.getModel(), asked.getVersion());
    boolean isVersioned = asked.getVersion() != 0;
    String origin = asked.getOrigin().isEmpty() ? region : asked.getOrigin();
    long usualBytes = asked.getBody().isEmpty() ? DEFAULT_BYTES : asked.getBody().size();
    long bytes = asked.getBytes() == 0 ? usualBytes : asked.getBytes();
    Request request =
        target
            .entering(bytes)
            .withSize(bytes, Cost.ROW_WORK * Math.max(1, Integer.toUnsignedLong(asked.getRows())))
            .withPriority(hints.priority())
            .withClient(new Request.Client(asked.getTenant(), origin, ""));
    if (asked.getBody().isEmpty() && serving.isOfEngines(request.model())) {
      // The choice among engines needs their forecasts, which only a lookup brings.
      Prompt unseen = Prompt.of((int) Math.min(bytes, Integer.MAX_VALUE), List.of());
      return serving
          .explain(request, unseen, loops.timers())
          .thenApply(explanation -> response(request, explanation, Optional.empty(), isVersioned));
    }
    if (asked.getBody().isEmpty()) {
      return CompletableFuture.completedFuture(
          response(request, serving.explain(request), Optional.empty(), isVersioned));
    }
    Prompt prompt = serving.promptReader().read(asked.getBody().toByteArray(), asked.getTenant());
    if (prompt.isEmpty()) {
      throw new MalformedException(
          "the body has no prompt; give a JSON object with 'messages', 'prompt' or 'input'");
    }
    Optional<String> denialReason = PlainRequest.denialReason(asked.getBody().toByteArray());
    return serving
        .explain(request, prompt, loops.timers())
        .thenApply(explanation -> response(request, explanation, denialReason, isVersioned));
  }

  private ExplainResponse response(
      Request request,
      Explanation explanation,
      Optional<String> denialReason,
      boolean isVersioned) {
    ExplainResponse.Builder response =
        ExplainResponse.newBuilder()
            .setNodeId(self.toString())
            .setRouter(explanation.router())
            .setModel(request.model())
            .setVersion(request.version());
    Action action = explanation.decision().action();
    if (action instanceof Action.RunHere here) {
      response.setChosen(self.toString()).setVersion(here.version());
    } else if (action instanceof Action.Forward forward) {
      response.setChosen(forward.holder().toString()).setVersion(forward.version());
      if (forward.target() != null) {
        response.setRelay(forward.to().toString());
      }
    } else {
      response.setRefusal(((Action.Refuse) action).reason().name());
      serving.missing().whyAway(request.model(), request.version()).ifPresent(response::setAway);
    }
    if (!response.getChosen().isEmpty() && serving.isOfEngines(request.model())) {
      NodeId chosen = action instanceof Action.Forward forward ? forward.holder() : self;
      response.setContinuation(
          "a stream that breaks off " + continuation(request, chosen, denialReason));
    }
    if (request.work() > Cost.ROW_WORK) {
      serving.sharers(request).forEach(id -> response.addSharedBy(serving.view().nameOf(id)));
    }
    explanation.holders().forEach(holder -> response.addHolders(describe(request, holder)));
    addPausedHolders(request, response);
    if (response.getChosen().isEmpty()) {
      response.setRefusalReason(describeRefusal(response));
    }
    explanation
        .changes()
        .forEach(change ->
            response.addChanges(
                ExplainedChange.newBuilder()
                    .setNodeId(change.node().toString())
                    .setName(serving.view().nameOf(change.node()))
                    .setCondition(change.condition())));
    if (!isVersioned) {
      addFallbacks(request, explanation, response);
    }
    return response.build();
  }

  /** A paused node advertises its models as stored, so the router omits it or calls it cold. */
  private void addPausedHolders(Request request, ExplainResponse.Builder response) {
    for (Member member : membership.get().members().values()) {
      if (member.status().usable() && member.state().labels().containsKey("paused")) {
        var others =
            response.getHoldersList().stream()
                .filter(holder -> !holder.getNodeId().equals(member.id().toString()))
                .toList();
        response.clearHolders().addAllHolders(others);
        member.state().models().stream()
            .filter(held -> held.model().equals(request.model()))
            .filter(held -> request.version() == 0 || held.version() == request.version())
            .findFirst()
            .ifPresent(held ->
                response
                    .addHoldersBuilder()
                    .setNodeId(member.id().toString())
                    .setName(serving.view().nameOf(member.id()))
                    .setVersion(held.version())
                    .setVerdict(PAUSED)
                    .setExcluded(true)
                    .setLoadAgeMicros(-1));
      }
    }
  }

  private static String describeRefusal(ExplainResponse.Builder response) {
    return switch (response.getRefusal()) {
      case "NO_HOLDER" -> {
        if (!response.getAway().isEmpty()) {
          yield response.getAway();
        }
        yield response.getHoldersList().stream().anyMatch(each -> each.getVerdict().equals(PAUSED))
            ? "its holders are paused; run `rhizome node resume`"
            : "no usable node holds it";
      }
      case "FORBIDDEN" -> "policy forbids every holder";
      case "OVERLOADED" -> "every holder is full";
      case "HOP_LIMIT" -> "the hop limit is reached";
      default -> "no holder can be reached";
    };
  }

  private void addFallbacks(Request request, Explanation own, ExplainResponse.Builder response) {
    String asked = request.alias().isEmpty() ? request.model() : request.alias();
    FallbackSpec fallback = names.fallback(asked);
    boolean needed = findTimelyHolder(own, fallback).isEmpty();
    for (String model : fallback.models()) {
      Target target = names.current(model, 0);
      Request other =
          target
              .orAlias(asked)
              .entering(request.bytes())
              .withPriority(request.priority())
              .withClient(request.client());
      Optional<String> denial =
          serving.mayUse(request.client().tenant(), model)
              ? names.checkVectors(new Target(request.model(), request.version()), target, false)
              : Optional.of("the tenant may not use it");
      Optional<String> holder =
          denial.isPresent()
              ? Optional.empty()
              : findTimelyHolder(serving.explain(other), fallback);
      response
          .addFallbacksBuilder()
          .setModel(model)
          .setChosen(needed && holder.isPresent())
          .setVerdict(
              holder
                  .map("on "::concat)
                  .or(() -> denial)
                  .orElse("no allowed holder is in reach and can begin in time"));
      needed &= holder.isEmpty();
    }
  }

  /** Returns the name of a holder for which a request with a fallback would wait. */
  private Optional<String> findTimelyHolder(Explanation explanation, FallbackSpec fallback) {
    return explanation.holders().stream()
        .filter(holder -> !holder.excluded() && !holder.node().isDoubted())
        .map(Explanation.Holder::node)
        .filter(
            node -> node.load().queueNanos() - node.loadAgeNanos() <= fallback.after().toNanos())
        .map(node -> serving.view().nameOf(node.id()))
        .findFirst();
  }

  /** Says who would continue a stream. {@code denialReason} is what forbids it in the body. */
  private String continuation(Request request, NodeId chosen, Optional<String> denialReason) {
    if (!serving.mayContinue(request) || denialReason.isPresent()) {
      return "ends with an error: " + denialReason.orElse("a Route turns continuing off");
    }
    // The copies of a stored model advertise no weights, but those of one version are the same.
    Optional<Weights> weights = serving.weights(chosen, request.model());
    if (weights.isEmpty() && !serving.missing().isStored(request.model(), request.version())) {
      return "ends with an error: its engine or node does not name the weights";
    }
    // A holder that must load the model is a candidate only after the chosen one has failed.
    Request rest = request.withPath(request.path().withTried(new TreeSet<>(Set.of(chosen))));
    String others =
        serving.explain(rest).holders().stream()
            .filter(holder -> !holder.excluded() && !holder.node().id().equals(chosen))
            .filter(holder -> serving.weights(holder.node().id(), request.model()).equals(weights))
            .map(holder -> serving.view().nameOf(holder.node().id()))
            .collect(Collectors.joining(" or "));
    return others.isEmpty()
        ? "has no other node with the same weights to continue it"
        : "continues on " + others + ", if it is plain text and the chat template continues a turn";
  }

  private ExplainedHolder describe(Request request, Explanation.Holder holder) {
    NodeView node = holder.node();
    Estimate estimate = holder.estimate();
    long age = node.loadAgeNanos();
    ClusterView view = serving.view(request);
    MeshChannels.PathText path =
        paths.apply(node.id(), relay -> view.rules(request).checkTransit(view, relay) == null);
    return ExplainedHolder.newBuilder()
        .setNodeId(node.id().toString())
        .setName(serving.view().nameOf(node.id()))
        .setVersion(holder.version())
        .setVerdict(holder.verdict())
        .setExcluded(holder.excluded())
        .setPath(path.path())
        .setPathReason(path.reason())
        .setCachedShare(holder.cachedShare())
        .setNetworkMicros(micros(estimate.networkNanos()))
        .setTransferMicros(micros(estimate.transferNanos()))
        .setQueueMicros(micros(estimate.queueNanos()))
        .setServiceMicros(micros(estimate.serviceNanos()))
        .setInFlight(node.load().inFlight())
        .setLimit(node.load().limit())
        .setLoadAgeMicros(age == Long.MAX_VALUE ? -1 : micros(age))
        .build();
  }

  private static long micros(long nanos) {
    return TimeUnit.NANOSECONDS.toMicros(nanos);
  }
}
