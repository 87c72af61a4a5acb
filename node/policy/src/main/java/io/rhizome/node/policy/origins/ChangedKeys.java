// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.ResourceKey;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/** Compares two states in one pass, because every node does so for every version of policy. */
final class ChangedKeys {

  private ChangedKeys() {}

  /** Returns the keys whose body or origin differs. */
  static SortedSet<ResourceKey> between(PolicyImage one, PolicyImage other) {
    SortedSet<ResourceKey> changed = new TreeSet<>();
    add(one.snapshot().resources(), other.snapshot().resources(), each -> each.body(), changed);
    add(one.origins(), other.origins(), each -> each, changed);
    return changed;
  }

  private static <V> void add(
      SortedMap<ResourceKey, V> one,
      SortedMap<ResourceKey, V> other,
      Function<V, Object> compared,
      SortedSet<ResourceKey> changed) {
    Iterator<Map.Entry<ResourceKey, V>> rest = other.entrySet().iterator();
    Map.Entry<ResourceKey, V> right = rest.hasNext() ? rest.next() : null;
    for (Map.Entry<ResourceKey, V> left : one.entrySet()) {
      while (right != null
          && !right.getKey().equals(left.getKey())
          && right.getKey().compareTo(left.getKey()) < 0) {
        changed.add(right.getKey());
        right = rest.hasNext() ? rest.next() : null;
      }
      if (right == null || !right.getKey().equals(left.getKey())) {
        changed.add(left.getKey());
        continue;
      }
      if (!Objects.equals(compared.apply(left.getValue()), compared.apply(right.getValue()))) {
        changed.add(left.getKey());
      }
      right = rest.hasNext() ? rest.next() : null;
    }
    if (right != null) {
      changed.addAll(other.tailMap(right.getKey()).keySet());
    }
  }
}
