// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which results tell a sink something new. A label appears at once. It is gone when it has
 * been absent for a while, so a detector that misses one frame causes no change. Each topic is
 * followed separately, and its first result always counts. Not thread-safe.
 */
public final class LabelChanges {
  /** The topic with the oldest result is forgotten beyond this many. */
  static final int MAX_TOPICS = 65_536;

  private final long goneAfterMillis;
  private final Map<String, Topic> topics = new LinkedHashMap<>(16, 0.75f, true);

  /** The difference between the labels that are present and those that the sink knows. */
  public record Change(
      SortedSet<String> appeared, SortedSet<String> gone, SortedSet<String> present) {}

  private static final class Topic {
    final Map<String, Long> lastSeenMillis = new HashMap<>();
    @Nullable SortedSet<String> reported;
  }

  public LabelChanges(long goneAfterMillis) {
    this.goneAfterMillis = goneAfterMillis;
  }

  /** Takes the labels of a result. A change comes again until it is {@link #reported}. */
  public Optional<Change> observe(String topic, Set<String> labels, long timeMillis) {
    Topic state = topics.computeIfAbsent(topic, first -> new Topic());
    if (topics.size() > MAX_TOPICS) {
      topics.remove(topics.keySet().iterator().next());
    }
    // The distance counts in both directions, since a clock may be set back.
    state.lastSeenMillis.values().removeIf(seen -> Math.abs(timeMillis - seen) >= goneAfterMillis);
    labels.forEach(label -> state.lastSeenMillis.put(label, timeMillis));
    SortedSet<String> present = new TreeSet<>(state.lastSeenMillis.keySet());
    if (present.equals(state.reported)) {
      return Optional.empty();
    }
    SortedSet<String> known = Objects.requireNonNullElse(state.reported, new TreeSet<>());
    return Optional.of(new Change(without(present, known), without(known, present), present));
  }

  /** Records that the sink's queue has a change. */
  public void reported(String topic, Change change) {
    Topic state = topics.get(topic);
    if (state != null) {
      state.reported = change.present();
    }
  }

  /** Makes the next result of a topic count as its first. */
  public void forget(String topic) {
    topics.remove(topic);
  }

  private static SortedSet<String> without(SortedSet<String> all, SortedSet<String> some) {
    SortedSet<String> rest = new TreeSet<>(all);
    rest.removeAll(some);
    return rest;
  }
}
