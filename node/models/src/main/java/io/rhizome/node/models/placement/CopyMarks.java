// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.node.models.Models;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.store.Digest;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Remembers how versions came to this node and left it, for Placements that only protect.
 * Thread-safe. A method that changes a mark writes a small file.
 */
final class CopyMarks {
  private static final StateFormat<String> FORMAT = StateFormat.derived(StateFormat.Codec.TEXT);

  /** The most versions with one mark, as many as a store takes. The oldest are forgotten. */
  static final int MAX_MARKS = 256;

  /** Outlasts the reports and intents from before a withdrawal, which would undo it. */
  private static final Duration HOLD = Duration.ofSeconds(10);

  private static final Pattern LINE = Pattern.compile("(DECLINED|SPARE) (\\S+) (\\d{1,18})");

  private final StateFile<String> file;
  private final LongSupplier clock;
  private final Map<Mark, Set<VersionKey>> marks = new EnumMap<>(Mark.class);

  /** The start of each hold. */
  private final Map<VersionKey, Long> holds = new LinkedHashMap<>();

  enum Mark {
    /** An operator unloaded or removed the version here while other nodes kept it. */
    DECLINED,
    /** Placement fetched the files, and no operator has loaded them here. */
    SPARE
  }

  /** Reads the file. Lines that are not understood are skipped. */
  CopyMarks(StateDirectory state, LongSupplier clock) {
    this.file = state.file("copy-marks", FORMAT);
    this.clock = clock;
    for (Mark mark : Mark.values()) {
      marks.put(mark, new LinkedHashSet<>());
    }
    for (String line : file.read().orElse("").lines().toList()) {
      Matcher parts = LINE.matcher(line);
      if (parts.matches()) {
        with(Mark.valueOf(parts.group(1)))
            .add(new VersionKey(parts.group(2), Long.parseLong(parts.group(3))));
      }
    }
  }

  private Set<VersionKey> with(Mark mark) {
    return Objects.requireNonNull(marks.get(mark));
  }

  synchronized boolean has(Mark mark, VersionKey key) {
    return with(mark).contains(key);
  }

  synchronized void add(Mark mark, Collection<VersionKey> keys) {
    if (with(mark).addAll(keys)) {
      trim(with(mark));
      save();
    }
  }

  synchronized void remove(Mark mark, Collection<VersionKey> keys) {
    if (with(mark).removeAll(Set.copyOf(keys))) {
      save();
    }
  }

  /** Keeps placement from bringing these versions to this node for a few seconds. */
  synchronized void hold(Collection<VersionKey> keys) {
    keys.forEach(key -> holds.put(key, clock.getAsLong()));
    trim(holds.keySet());
  }

  /** The versions that placement must not bring to this node now. */
  synchronized Set<VersionKey> keptOff() {
    holds.values().removeIf(began -> clock.getAsLong() - began > HOLD.toNanos());
    Set<VersionKey> keys = new TreeSet<>(holds.keySet());
    keys.addAll(with(Mark.DECLINED));
    return keys;
  }

  /** Drops the marks of the versions that an operator has pushed or loaded here since. */
  synchronized void reconcile(Models models) {
    List<VersionKey> pinned =
        models.resident().stream()
            .filter(
                held -> held.state().isServed() && models.isPinned(Digest.parse(held.manifest())))
            .map(held -> new VersionKey(held.model(), held.version()))
            .toList();
    remove(Mark.DECLINED, pinned);
    remove(Mark.SPARE, pinned);
  }

  private static void trim(Set<VersionKey> oldestFirst) {
    while (oldestFirst.size() > MAX_MARKS) {
      oldestFirst.remove(oldestFirst.iterator().next());
    }
  }

  /** Tolerates a failed write, since unloads must work on a full disk. */
  private void save() {
    StringBuilder text = new StringBuilder();
    marks.forEach((mark, keys) ->
        keys.forEach(key -> text.append(mark + " " + key.model() + " " + key.version() + "\n")));
    file.writeEventually(text.toString());
  }
}
