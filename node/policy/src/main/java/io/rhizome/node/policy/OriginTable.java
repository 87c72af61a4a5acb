// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the distinct origins of an encoding from 1, each after its grant, so that a proposal is
 * written once however many resources and records refer to it. 0 stands for none. Not thread-safe.
 */
final class OriginTable {

  private final List<Origin> origins = new ArrayList<>();
  private final Map<Origin, Integer> numbers = new HashMap<>();

  /** Returns the number of an origin, and adds it and its grants if they are new. */
  int number(@Nullable Origin origin) {
    if (origin == null) {
      return 0;
    }
    Integer known = numbers.get(origin);
    if (known != null) {
      return known;
    }
    number(origin.grant());
    origins.add(origin);
    numbers.put(origin, origins.size());
    return origins.size();
  }

  /** Adds the next origin that is decoded. */
  void add(Proposal proposal, int grant) {
    origins.add(new Origin(proposal, get(grant)));
  }

  @Nullable Origin get(int number) {
    if (number < 0 || number > origins.size()) {
      throw new IllegalArgumentException("origin %d of %d".formatted(number, origins.size()));
    }
    return number == 0 ? null : origins.get(number - 1);
  }

  List<Origin> all() {
    return List.copyOf(origins);
  }
}
