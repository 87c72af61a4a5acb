// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import io.rhizome.node.models.decisions.Decision.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The latest {@link Decision} of each kind for each name. Registers that have merged the same
 * decisions are equal, whatever their order. A step back to an earlier value is a later decision.
 *
 * <p>Thread-safe; does no IO. Reads take no lock.
 */
public final class DecisionRegister {
  /** Enough for three entries of each of 10,000 names. */
  public static final int MAX_ENTRIES = 32_768;

  /** More than a name has for its weights. Fingerprints beyond that can be taken again. */
  private static final int MAX_ASPECTS = 16;

  private final Map<Decision.Key, Decision> entries = new ConcurrentHashMap<>();
  private final Consumer<Decision> onChange;

  /**
   * Creates a register.
   *
   * @param saved the entries of the last run
   * @param onChange gets each later entry that takes effect, outside the register's lock
   */
  public DecisionRegister(List<Decision> saved, Consumer<Decision> onChange) {
    this.onChange = onChange;
    saved.forEach(this::put);
  }

  public @Nullable Decision get(Kind kind, String name) {
    return entries.get(new Decision.Key(kind, name));
  }

  /** Returns all entries, in the order of their keys. */
  public List<Decision> all() {
    return entries.values().stream().sorted(Comparator.comparing(Decision::key)).toList();
  }

  public int size() {
    return entries.size();
  }

  /** Makes a decision that replaces the one which this register has. */
  public void decide(Kind kind, String name, String value) {
    Decision last = get(kind, name);
    Decision.Key key = new Decision.Key(kind, name);
    merge(
        last == null
            ? new Decision(key, 0, 1, value)
            : new Decision(key, last.era(), last.step() + 1, value));
  }

  /** Takes a decision. Returns false if it is malformed or outdated, or the register is full. */
  public boolean merge(Decision decision) {
    boolean taken = put(decision);
    if (taken) {
      onChange.accept(decision);
    }
    return taken;
  }

  private synchronized boolean put(Decision decision) {
    Decision last = entries.get(decision.key());
    boolean takes =
        decision.isWellFormed()
            && decision.isAfter(last)
            && (last != null || entries.size() < MAX_ENTRIES);
    if (takes) {
      entries.put(decision.key(), decision);
    }
    return takes;
  }

  /**
   * Forgets the names that no node has, if three quarters of the room are taken. Until then such a
   * name stays, so that a node which returns with its old entries cannot undo later ones. Also
   * forgets the aspects of a name that has too many, with which a stolen node could fill the rest.
   */
  public synchronized void makeRoom(Supplier<Set<String>> heldNames) {
    if (entries.size() > MAX_ENTRIES / 4 * 3) {
      Set<String> held = heldNames.get();
      Function<Decision.Key, Decision.Key> group = key -> new Decision.Key(key.kind(), key.model());
      Map<Decision.Key, Long> aspects =
          entries.keySet().stream().collect(Collectors.groupingBy(group, Collectors.counting()));
      entries
          .keySet()
          .removeIf(key ->
              !held.contains(key.model())
                  || aspects.getOrDefault(group.apply(key), 0L) > MAX_ASPECTS);
    }
  }
}
