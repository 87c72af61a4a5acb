// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.executor.tables.OldConversion;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the stored models that are an {@link OldConversion}. Thread-safe. */
final class OutdatedConversions {
  private static final Logger log = LoggerFactory.getLogger(OutdatedConversions.class);

  /** Finds the directory of a model's files. Blocks. */
  interface Directories {
    Path of(SignedManifest model) throws IOException;
  }

  private final Directories directories;
  private final Executor blocking;
  private final Map<Digest, CompletableFuture<Optional<OldConversion>>> verdicts = new HashMap<>();

  OutdatedConversions(Directories directories, Executor blocking) {
    this.directories = directories;
    this.blocking = blocking;
  }

  /**
   * Returns a problem for each model that is outdated. An old version counts until a newer one has
   * been pushed and it is unloaded. A file is read once, in the background.
   */
  synchronized List<Problem> problems(List<SignedManifest> stored, Predicate<Manifest> isLoaded) {
    List<SignedManifest> suspects =
        stored.stream()
            .filter(model -> OldConversion.isSuspect(model.manifest()))
            .filter(model ->
                isLoaded.test(model.manifest())
                    || stored.stream()
                        .noneMatch(other -> replaces(other.manifest(), model.manifest())))
            .sorted(Comparator.comparingLong(model -> model.manifest().version()))
            .toList();
    verdicts.keySet().retainAll(suspects.stream().map(SignedManifest::id).toList());
    verdicts.values().removeIf(CompletableFuture::isCompletedExceptionally);
    Map<String, Problem> byName = new TreeMap<>();
    for (SignedManifest model : suspects) {
      CompletableFuture<Optional<OldConversion>> verdict =
          verdicts.computeIfAbsent(
              model.id(), id -> CompletableFuture.supplyAsync(() -> examine(model), blocking));
      verdict
          .exceptionally(unreadable -> Optional.empty())
          .getNow(Optional.empty())
          .ifPresent(
              fault -> byName.put(model.manifest().name(), problem(model.manifest(), fault)));
    }
    return List.copyOf(byName.values());
  }

  private static boolean replaces(Manifest other, Manifest model) {
    return other.name().equals(model.name()) && other.version() > model.version();
  }

  /** Fails if the file cannot be read now. */
  private Optional<OldConversion> examine(SignedManifest model) {
    try {
      return OldConversion.find(model.manifest(), directories.of(model));
    } catch (IOException e) {
      log.debug("cannot tell whether {} is an old conversion: {}", model, e.toString());
      throw new UncheckedIOException(e);
    }
  }

  private static Problem problem(Manifest model, OldConversion fault) {
    String version = "model " + model.name() + " version " + model.version();
    return ProblemKind.CONVERSION_OUTDATED.of(
        model.name(),
        "",
        switch (fault) {
          case RELEASE_0_5 ->
              "release 0.5 converted %s, so it refuses rows with long numbers, missing values and some capitals"
                  .formatted(version);
          case ASCII_WORDS ->
              "the vectorizer of %s finds only words of ASCII, so it refuses texts with other letters"
                  .formatted(version);
        },
        "once all nodes are upgraded, convert its original file again: `rhizome model push FILE --name %s --trust-code`; then move its requests to the new version, and unload this one"
            .formatted(model.name()));
  }
}
