// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.InputException;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A validated resource document. Immutable.
 *
 * @param where the prefix for error messages, {@code file:line: }
 * @param key the declared resource
 * @param version the policy version that the document is based on, if given
 * @param body the spec as canonical JSON
 */
public record ResourceDocument(String where, ResourceKey key, OptionalLong version, String body) {

  /** Throws {@link InputException} if two documents declare the same resource. */
  public static void requireDistinct(List<ResourceDocument> documents) {
    SortedMap<ResourceKey, String> seen = new TreeMap<>();
    for (ResourceDocument document : documents) {
      String before = seen.put(document.key(), document.where());
      if (before != null) {
        throw new InputException(
            document.where() + document.key() + " is already declared at " + before.strip());
      }
    }
  }
}
