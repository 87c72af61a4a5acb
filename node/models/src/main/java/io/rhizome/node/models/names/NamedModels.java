// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.names;

import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.models.FileVerification;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.SignedManifest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Operations on this node's models, by name or policy alias. Thread-safe and non-blocking. */
public final class NamedModels {
  private final Models models;
  private final ModelNames names;
  private final MissingModels missing;

  public NamedModels(Models models, ModelNames names, MissingModels missing) {
    this.missing = missing;
    this.models = models;
    this.names = names;
  }

  public ModelNames names() {
    return names;
  }

  /** {@linkplain Models#load Loads} each version that the name stands for; ends with the last. */
  public CompletableFuture<ReadyModel> load(
      String name, long version, @Nullable DeviceChoice device, Consumer<LoadProgress> progress) {
    return onEach(
        names.operands(name, version),
        (model, one) ->
            models
                .load(model, one, device, progress)
                .thenApply(loaded -> {
                  models.acts().onLoaded(model, loaded.manifest().version());
                  return loaded;
                })
                .exceptionallyCompose(
                    error -> CompletableFuture.failedFuture(awayOr(error, model, one))),
        (first, last) -> last);
  }

  /** Turns "not found" into "unavailable" if the model is known and its holders are away. */
  private Throwable awayOr(Throwable error, String model, long version) {
    boolean notFound =
        ApiErrors.unwrap(error) instanceof ModelException failure
            && failure.code() == ModelException.Code.NOT_FOUND;
    String why = notFound ? missing.whyAway(model, version).orElse(null) : null;
    return why == null ? error : new ModelException(ModelException.Code.UNAVAILABLE, why);
  }

  /** {@linkplain Models#unload Unloads} the versions that the name stands for and this node has. */
  public CompletableFuture<Integer> unload(String name, long version) {
    return countOnHeld(name, version, models.byHand().unload());
  }

  /**
   * Like {@link #unload}, for a command that goes to all nodes. Absent copies then do not count.
   *
   * @param replaceVectors true if the name may move to a version with other vectors
   */
  public CompletableFuture<Integer> unloadEverywhere(
      String name, long version, boolean replaceVectors) {
    return onEach(
            names.operands(name, version),
            (model, one) ->
                replaceVectors
                    ? models.acts().onReplacingVectors(model, one)
                    : models.acts().onUnloading(model, Set.of(one), NameVersions.Reach.ALL_NODES),
            Boolean::logicalOr)
        .thenCompose(moved ->
            moved && names.operands(name, version).stream().noneMatch(this::isHere)
                ? CompletableFuture.completedFuture(0)
                : unload(name, version));
  }

  /** {@linkplain Models#pin Pins} or unpins the local versions that the name stands for. */
  public CompletableFuture<Integer> pin(String name, long version, boolean pinned) {
    return countOnHeld(name, version, (model, one) -> models.pin(model, one, pinned));
  }

  private CompletableFuture<Integer> countOnHeld(
      String name, long version, BiFunction<String, Long, CompletableFuture<Integer>> operation) {
    List<Target> targets = names.operands(name, version);
    List<Target> here = targets.stream().filter(this::isHere).toList();
    return onEach(here.isEmpty() ? targets : here, operation, Integer::sum);
  }

  /** {@linkplain Models#find Finds} the newest stored version that the name stands for. */
  public SignedManifest find(String name, long version) throws ModelException {
    List<Target> stored = stored(name, version);
    Target newest = stored.get(stored.size() - 1);
    return models.find(newest.model(), newest.version());
  }

  /** {@linkplain Models#verify Verifies} each stored version that the name stands for. */
  public CompletableFuture<List<FileVerification>> verify(String name, long version) {
    return onEach(
        stored(name, version),
        models::verify,
        (some, more) -> Stream.concat(some.stream(), more.stream()).toList());
  }

  /** {@linkplain Models#remove Removes} each stored version that the name stands for. */
  public CompletableFuture<Integer> remove(String name, long version) {
    return onEach(stored(name, version), models.byHand().remove(), Integer::sum);
  }

  private static <T> CompletableFuture<T> onEach(
      List<Target> targets,
      BiFunction<String, Long, CompletableFuture<T>> operation,
      BinaryOperator<T> merge) {
    return targets.stream()
        .map(target -> operation.apply(target.model(), target.version()))
        .reduce((first, next) -> first.thenCombine(next, merge))
        .orElseThrow();
  }

  /** Returns the name's local versions, oldest first, or else the requested target. */
  private List<Target> stored(String name, long version) {
    List<Target> here = names.aliased(name, version).stream().filter(this::isHere).toList();
    return here.isEmpty() ? List.of(new Target(name, version)) : here;
  }

  private boolean isHere(Target target) {
    return models.resident().stream()
        .anyMatch(held ->
            held.model().equals(target.model())
                && (target.version() == 0 || held.version() == target.version()));
  }
}
