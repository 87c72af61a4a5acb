// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.transfer;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.executor.tables.OldConversion;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the models of tables that release 0.5 converted. See {@link OldConversion}. Thread-safe.
 */
final class OutdatedConversions {
  private static final Logger log = LoggerFactory.getLogger(OutdatedConversions.class);

  /** Finds the directory of a model's files. Blocks. */
  interface Directories {
    Path of(SignedManifest model) throws IOException;
  }

  private final Directories directories;
  private final Executor blocking;
  private final Map<Digest, CompletableFuture<Optional<Boolean>>> verdicts = new HashMap<>();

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
            .filter(
                model ->
                    isLoaded.test(model.manifest())
                        || stored.stream()
                            .noneMatch(other -> replaces(other.manifest(), model.manifest())))
            .toList();
    verdicts.keySet().retainAll(suspects.stream().map(SignedManifest::id).toList());
    verdicts.values().removeIf(verdict -> verdict.isDone() && verdict.join().isEmpty());
    return suspects.stream()
        .filter(
            model ->
                verdicts
                    .computeIfAbsent(
                        model.id(),
                        id -> CompletableFuture.supplyAsync(() -> wasConverted(model), blocking))
                    .getNow(Optional.empty())
                    .orElse(false))
        .map(SignedManifest::manifest)
        .collect(
            Collectors.toMap(
                Manifest::name,
                model -> model,
                BinaryOperator.maxBy(Comparator.comparingLong(Manifest::version)),
                TreeMap::new))
        .values()
        .stream()
        .map(OutdatedConversions::problem)
        .toList();
  }

  private static boolean replaces(Manifest other, Manifest model) {
    return other.name().equals(model.name()) && other.version() > model.version();
  }

  /** Returns empty if the file cannot be read now. */
  private Optional<Boolean> wasConverted(SignedManifest model) {
    try {
      return Optional.of(OldConversion.isIn(model.manifest(), directories.of(model)));
    } catch (IOException e) {
      log.debug("cannot tell whether release 0.5 converted {}: {}", model, e.toString());
      return Optional.empty();
    }
  }

  private static Problem problem(Manifest model) {
    return ProblemKind.CONVERSION_OUTDATED.of(
        model.name(),
        "",
        "release 0.5 converted model %s version %d, so it refuses rows with long numbers, missing values and some capitals"
            .formatted(model.name(), model.version()),
        "once all nodes are upgraded, convert its file again: `rhizome model push FILE --name %s --trust-code`; then move its requests to the new version, and unload this one"
            .formatted(model.name()));
  }
}
