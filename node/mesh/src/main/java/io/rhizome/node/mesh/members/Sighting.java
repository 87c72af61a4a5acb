// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.paths.LinkList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The last that is known of one member.
 *
 * @param incarnation that of gossip, which orders two sightings without clocks
 * @param seenMillis the Unix time when an absent member was last present, or 0 if that is unknown.
 *     For a present member, the time when its current run was first seen
 * @param state the state that the member last advertised
 * @param awaited the models of the member's previous run that it has not advertised again yet
 */
public record Sighting(
    NodeId id,
    Presence presence,
    long incarnation,
    long seenMillis,
    NodeState state,
    List<Residency> awaited) {

  /** The time for which a restarted member may take to advertise its models again. */
  static final long RESTART_MILLIS = 120_000;

  /** The first sighting of a member. */
  static Sighting of(Member member, long nowMillis) {
    return new Sighting(
        member.id(),
        Presence.of(member.status()),
        member.incarnation(),
        member.status().usable() ? nowMillis : 0,
        lastingState(member),
        List.of());
  }

  /** Leaves out the list of links, which changes too often to be saved. */
  private static NodeState lastingState(Member member) {
    NodeState state = member.state();
    if (!state.labels().containsKey(LinkList.LABEL)) {
      return state;
    }
    SortedMap<String, String> labels = new TreeMap<>(state.labels());
    labels.remove(LinkList.LABEL);
    return state.withLabels(labels);
  }

  /** The models that the member has or had, but does not offer now. */
  public List<Residency> modelsAway() {
    return presence.isPresent() ? awaited : allModels();
  }

  /** The advertised models and the awaited ones. */
  public List<Residency> allModels() {
    return Stream.concat(state.models().stream(), awaited.stream()).toList();
  }

  /**
   * Applies what gossip says of the member now.
   *
   * @param previousMillis the time of the previous observation
   */
  Sighting update(Member member, long previousMillis, long nowMillis) {
    if (!member.status().usable() && member.incarnation() < incarnation) {
      return this;
    }
    boolean restarted = bootEpoch(member.incarnation()) != bootEpoch(incarnation);
    List<Residency> missing =
        (restarted ? allModels() : awaited)
            .stream()
                .filter(old ->
                    member.state().models().stream().noneMatch(now -> isSameVersion(old, now)))
                .toList();
    long seen;
    if (member.status().usable()) {
      seen = restarted || !presence.isPresent() ? nowMillis : seenMillis;
    } else {
      seen = presence.isPresent() ? previousMillis : seenMillis;
    }
    return new Sighting(
        id,
        Presence.of(member.status()),
        member.incarnation(),
        seen,
        lastingState(member),
        missing);
  }

  /** Gives up on the models that a member has not advertised again in time. */
  Sighting expire(long nowMillis) {
    boolean late = presence.isPresent() && Math.abs(nowMillis - seenMillis) >= RESTART_MILLIS;
    return late && !awaited.isEmpty()
        ? new Sighting(id, presence, incarnation, seenMillis, state, List.of())
        : this;
  }

  /** Returns this sighting as it stands if nothing is heard of the member after that time. */
  public Sighting endingAt(long millis) {
    return presence.isPresent()
        ? new Sighting(id, Presence.ABSENT, incarnation, millis, state, awaited)
        : this;
  }

  /** Returns whether this sighting of an absent member is later than the one with these values. */
  public boolean isAfter(long otherIncarnation, long otherSeenMillis) {
    return incarnation != otherIncarnation
        ? incarnation > otherIncarnation
        : seenMillis > otherSeenMillis;
  }

  private static long bootEpoch(long incarnation) {
    return incarnation >>> Integer.SIZE;
  }

  private static boolean isSameVersion(Residency one, Residency other) {
    return one.model().equals(other.model()) && one.version() == other.version();
  }
}
