// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.text.InputException;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * A resource document compared with the current policy.
 *
 * @param document the desired resource
 * @param old the current resource, if it exists
 */
public record PlannedChange(ResourceDocument document, Optional<Resource> old) {
  /** The effect of applying the document. */
  public enum Effect {
    CREATED,
    CHANGED,
    UNCHANGED;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Compares a document with policy. Throws {@link InputException} on a version conflict. */
  public static PlannedChange of(ResourceDocument document, PolicySnapshot policy) {
    Optional<Resource> old = policy.get(document.key().kind(), document.key().name());
    long found = old.map(Resource::version).orElse(Change.ABSENT);
    long expected = document.version().orElse(found);
    if (expected != found) {
      throw new InputException(
          document.where()
              + document.key()
              + ": expected version "
              + expected
              + old.map(now -> ", found " + found + ", by " + now.author() + " at " + when(now))
                  .orElse(", but it does not exist")
              + "; look with: `rhizome policy ls "
              + document.key()
              + " -o yaml`");
    }
    return new PlannedChange(document, old);
  }

  private static Instant when(Resource resource) {
    return Instant.ofEpochMilli(resource.stampMillis());
  }

  public Effect effect() {
    if (old.isEmpty()) {
      return Effect.CREATED;
    }
    return old.get().body().equals(document.body()) ? Effect.UNCHANGED : Effect.CHANGED;
  }

  public Change change() {
    return Change.put(
        document.key(), document.body(), old.map(Resource::version).orElse(Change.ABSENT));
  }
}
