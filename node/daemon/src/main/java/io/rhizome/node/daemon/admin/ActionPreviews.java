// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.text.Excerpt;
import io.rhizome.v1.ActionPreview;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PreviewActionRequest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Answers requests for the {@link ActionEffects} of an action. Does not block.
 *
 * @param withdrawn finds the versions that an unload on this node would take off other nodes
 */
public record ActionPreviews(
    ModelNames names, BiFunction<String, Long, CompletableFuture<List<Long>>> withdrawn) {

  /** Throws a {@link StatusRuntimeException} if the request is invalid. */
  CompletableFuture<ActionPreview> of(PreviewActionRequest request, List<NodeInfo> all) {
    String id = request.getNodeId();
    NodeInfo node =
        all.stream()
            .filter(each -> id.isEmpty() ? each.getSelf() : each.getNodeId().equals(id))
            .findFirst()
            .orElseThrow(() -> invalid("node_id " + Excerpt.of(id) + " names no member"));
    Set<String> done = Set.copyOf(request.getDoneNodeIdsList());
    List<NodeInfo> remaining =
        all.stream().filter(each -> !done.contains(each.getNodeId())).toList();
    ActionEffects effects =
        new ActionEffects(node, remaining, model -> names.fallback(model).models());
    if (request.getAction().equals("unload")) {
      if (!node.getSelf() || request.getModelsCount() != 1) {
        throw invalid("the preview of an unload takes one model, and must be asked of its node");
      }
      return ofUnload(effects, request.getModels(0), request.getVersion());
    }
    return CompletableFuture.completedFuture(
        switch (request.getAction()) {
          case "pause" -> effects.ofPause();
          case "paused" -> effects.ofPaused();
          case "detach" -> effects.ofDetach(request.getModelsList());
          case "delete" -> ofDelete(effects, request.getModelsList(), request.getVersion());
          case "remove" -> effects.ofRemoval();
          default ->
              throw invalid(
                  "action must be unload, delete, detach, pause, paused or remove, not "
                      + Excerpt.of(request.getAction()));
        });
  }

  /** A deletion by an alias takes the versions that the alias lists. */
  private ActionPreview ofDelete(ActionEffects effects, List<String> models, long version) {
    ActionPreview.Builder all = effects.ofDelete(models, version).toBuilder();
    models.stream()
        .flatMap(model -> names.aliased(model, version).stream())
        .filter(target -> !models.contains(target.model()))
        .map(target -> effects.ofDelete(List.of(target.model()), target.version()))
        .forEach(all::mergeFrom);
    return all.build();
  }

  /** An alias may stand for several versions. */
  private CompletableFuture<ActionPreview> ofUnload(
      ActionEffects effects, String name, long version) {
    CompletableFuture<ActionPreview> all =
        CompletableFuture.completedFuture(ActionPreview.getDefaultInstance());
    for (ModelNames.Target target : names.operands(name, version)) {
      all =
          all.thenCombine(
              withdrawn.apply(target.model(), target.version()),
              (before, versions) ->
                  before.toBuilder()
                      .mergeFrom(effects.ofUnload(target.model(), target.version(), versions))
                      .build());
    }
    return all;
  }

  private static StatusRuntimeException invalid(String why) {
    return Status.INVALID_ARGUMENT.withDescription(why).asRuntimeException();
  }
}
