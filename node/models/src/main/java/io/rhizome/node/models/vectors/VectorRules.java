// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.support.ModelException;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a change may give a name the vectors of other versions. Without the operator's
 * consent, they must match those that the name gives now. Versions that answer side by side must
 * always match, because no index can use a mix. Does no IO itself.
 */
record VectorRules(Mesh mesh) {
  /** The versions of the mesh, with those that the change brings. Its methods may block. */
  interface Mesh {
    /** Returns the version that answers for a name before the change; empty if there is none. */
    Optional<Target> current(String name);

    boolean has(String model, long version);

    Vectors vectorsOf(String model, long version);

    /** Returns the vectors of a name that no node stores. An attached engine may serve it. */
    default Vectors vectorsOfEngine(String model) {
      return Vectors.none(model);
    }
  }

  /** Returns the vectors that a name gives before the change. */
  Vectors currentVectors(String name) {
    return mesh.current(name)
        .map(now -> mesh.vectorsOf(now.model(), now.version()))
        .orElse(Vectors.none(name));
  }

  /** Refuses to move a name from some vectors to others. */
  static void requireSame(String name, Vectors now, Vectors next) throws ModelException {
    Optional<String> denialReason = now.checkSameAs(next);
    if (denialReason.isPresent()) {
      throw new ModelException(
          ModelException.Code.CONFLICT,
          "%s, which would spoil a search index built with '%s'. Use a new name for the new vectors; or pass --replace-vectors, which switches all requests at once, and build the index again"
              .formatted(denialReason.get(), name));
    }
  }

  /** Refuses a document that splits a name between two versions with other vectors. */
  static void requireUnmixed(VersionChoice choice, Vectors one, Vectors other)
      throws ModelException {
    Optional<String> denialReason = one.checkSameAs(other);
    if (denialReason.isPresent()) {
      throw new ModelException(
          ModelException.Code.CONFLICT,
          "%s, and %s would mix them, which spoils a search index. Use a new name for the new vectors; or switch all requests at once with --replace-vectors, for which you %s"
              .formatted(denialReason.get(), choice.document(), choice.remedyOfSplit()));
    }
  }

  /** Checks a new or changed document. Versions that do not exist are checked when they arrive. */
  void check(VersionChoice choice, boolean replace) throws ModelException {
    String model = choice.model();
    List<Long> present =
        choice.versions().stream().filter(version -> mesh.has(model, version)).toList();
    if (choice.versions().isEmpty() && !replace && !model.equals(choice.document().name())) {
      requireSame(
          choice.document().name(), vectorsOfName(choice.document().name()), vectorsOfName(model));
    }
    if (present.isEmpty()) {
      return;
    }
    long newest = present.get(present.size() - 1);
    for (long other : choice.splits() ? present.subList(0, present.size() - 1) : List.<Long>of()) {
      requireUnmixed(choice, mesh.vectorsOf(model, other), mesh.vectorsOf(model, newest));
    }
    if (!replace) {
      checkMove(choice.document().name(), model, newest);
    }
  }

  /**
   * Refuses a fallback to an embedder with other vectors, and one between an embedder and a model
   * with another task. No consent permits either.
   */
  void checkFallback(VersionChoice choice, List<String> fallback) throws ModelException {
    if (fallback.isEmpty()) {
      return;
    }
    Vectors first =
        choice.versions().stream()
            .filter(version -> mesh.has(choice.model(), version))
            .max(Long::compare)
            .map(version -> mesh.vectorsOf(choice.model(), version))
            .orElseGet(() -> vectorsOfName(choice.model()));
    for (String other : fallback) {
      Vectors second = vectorsOfName(other);
      // An engine's model may both chat and embed, and a model that is missing may come later.
      if (mesh.current(choice.model()).isPresent() && mesh.current(other).isPresent()) {
        requireBothOrNeitherEmbed(first, second);
      }
      Optional<String> objection = first.checkSameAs(second);
      if (objection.isPresent()) {
        throw new ModelException(
            ModelException.Code.CONFLICT,
            "%s, so a fallback would spoil a search index built with '%s'. Give that model more copies instead, or fall back to another precision of it"
                .formatted(objection.get(), choice.document().name()));
      }
    }
  }

  private static void requireBothOrNeitherEmbed(Vectors first, Vectors second)
      throws ModelException {
    Vectors embedder = first.embeds() ? first : second;
    Vectors other = first.embeds() ? second : first;
    if (embedder.embeds() && !other.mayEmbed()) {
      throw new ModelException(
          ModelException.Code.CONFLICT,
          "%s is an embedder and %s is not, so neither can answer for the other. Choose a fallback with the same task"
              .formatted(embedder.label(), other.label()));
    }
  }

  private Vectors vectorsOfName(String name) {
    return mesh.current(name).isPresent() ? currentVectors(name) : mesh.vectorsOfEngine(name);
  }

  /** Checks that an arriving version fits those beside which a stored document lets it answer. */
  void checkArrival(VersionChoice stored, String model, long version) throws ModelException {
    if (stored.model().equals(model) && stored.versions().contains(version)) {
      check(stored, true);
    }
  }

  /** Checks that a name may move to a version. */
  void checkMove(String name, String model, long version) throws ModelException {
    Optional<Target> now = mesh.current(name);
    if (now.isPresent() && !(now.get().model().equals(model) && now.get().version() == version)) {
      requireSame(name, currentVectors(name), mesh.vectorsOf(model, version));
    }
  }
}
