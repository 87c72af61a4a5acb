// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One fault from its start to its end, with what it excuses and what a problem must name. */
public final class Outage {
  private final String kind;
  private final String text;
  private final World.Work cure;
  private final Set<MeshNode> victims = new LinkedHashSet<>();
  private final Set<MeshNode> down = new LinkedHashSet<>();
  private final Set<MeshNode> hidden = new LinkedHashSet<>();
  private final Set<List<MeshNode>> cut = new LinkedHashSet<>();
  private final Set<List<MeshNode>> withoutWay = new LinkedHashSet<>();
  private final List<String> subjects = new ArrayList<>();
  private Duration start = Duration.ZERO;
  private @Nullable Duration cureStart;
  private @Nullable Duration end;

  /**
   * Describes a fault that has struck.
   *
   * @param kind what failed, such as {@code process}, {@code link}, {@code disk} or {@code engine}
   * @param cure ends the fault, and returns when it is over
   */
  public Outage(String kind, String text, World.Work cure) {
    this.kind = kind;
    this.text = text;
    this.cure = cure;
  }

  /** Adds nodes that the fault touches, and that must go on serving. */
  public Outage affects(Collection<MeshNode> nodes) {
    victims.addAll(nodes);
    return this;
  }

  /** Adds nodes that cannot answer. */
  public Outage stops(Collection<MeshNode> nodes) {
    down.addAll(nodes);
    return affects(nodes);
  }

  /** Adds links that carry nothing, or too little, from the first nodes to the second. */
  public Outage cuts(Collection<MeshNode> from, Collection<MeshNode> to) {
    from.forEach(one -> to.forEach(other -> cut.add(List.of(one, other))));
    return this;
  }

  /** Adds nodes that accept no connection from another site. */
  public Outage hides(Collection<MeshNode> nodes) {
    hidden.addAll(nodes);
    return this;
  }

  /** Says that, if the fault lasts, a problem must contain one of these words. */
  public Outage namedBy(Collection<String> words) {
    subjects.addAll(words);
    return this;
  }

  public String kind() {
    return kind;
  }

  public Set<MeshNode> victims() {
    return victims;
  }

  public boolean isDown(MeshNode node) {
    return down.contains(node);
  }

  public boolean isHidden(MeshNode node) {
    return hidden.contains(node);
  }

  void leavesNoWay(MeshNode one, MeshNode other) {
    withoutWay.add(List.of(one, other));
  }

  /** Whether the link between two nodes fails, or their last way through a sparse mesh. */
  public boolean separates(MeshNode one, MeshNode other) {
    return cutsLink(one, other) || withoutWay.contains(List.of(one, other));
  }

  /** Whether the link fails in either direction. */
  public boolean cutsLink(MeshNode one, MeshNode other) {
    return cut.contains(List.of(one, other)) || cut.contains(List.of(other, one));
  }

  /** The words of which a problem must contain one. Empty if the mesh may mask the fault. */
  public List<String> subjects() {
    return subjects;
  }

  public Duration start() {
    return start;
  }

  /** Whether the cure has begun. The mesh may see the fault's end before the cure returns. */
  public boolean isEnding() {
    return cureStart != null;
  }

  /** Returns whether the cure had begun by a time. The fault may end before the cure returns. */
  public boolean wasEnding(Duration time) {
    return cureStart != null && cureStart.compareTo(time) <= 0;
  }

  public boolean isOver() {
    return end != null;
  }

  /** The time for which the fault has lasted. */
  public Duration length(Duration now) {
    return (end == null ? now : end).minus(start);
  }

  /** Whether the fault lasted at any moment between two times. */
  public boolean overlaps(Duration from, Duration to) {
    return start.compareTo(to) <= 0 && (end == null || end.compareTo(from) >= 0);
  }

  void begin(World world) {
    start = world.now();
    world.journal().note("FAULT BEGINS: " + text);
  }

  /** Cures the fault. */
  public void end(World world) throws Exception {
    world.journal().note("FAULT ENDS: " + text);
    cureStart = world.now();
    try {
      cure.run();
    } finally {
      end = world.now();
    }
  }

  @Override
  public String toString() {
    return text;
  }
}
