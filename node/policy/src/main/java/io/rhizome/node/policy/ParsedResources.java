// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Parses the resources of one kind, and reuses the results for those that did not change. Watchers
 * delay the acknowledgement of a write, so they should not parse the whole policy. Thread-safe.
 *
 * @param <T> the parsed form, which callers must not modify
 */
public final class ParsedResources<T> {
  private final String kind;
  private final Function<Resource, T> parser;
  private Map<String, Parsed<T>> last = Collections.emptyMap();

  private record Parsed<T>(String body, T value) {}

  /** Creates an empty cache. The parser may depend only on a resource's name and body. */
  public ParsedResources(String kind, Function<Resource, T> parser) {
    this.kind = kind;
    this.parser = parser;
  }

  /** Returns the parsed resources by name, in name order, and forgets all others. */
  public synchronized Map<String, T> of(PolicySnapshot policy) {
    Map<String, Parsed<T>> current = new LinkedHashMap<>();
    Map<String, T> values = new LinkedHashMap<>();
    for (Resource resource : policy.list(kind).values()) {
      String name = resource.key().name();
      Parsed<T> parsed = last.get(name);
      if (parsed == null || !parsed.body().equals(resource.body())) {
        parsed = new Parsed<>(resource.body(), parser.apply(resource));
      }
      current.put(name, parsed);
      values.put(name, parsed.value());
    }
    last = current;
    return values;
  }
}
