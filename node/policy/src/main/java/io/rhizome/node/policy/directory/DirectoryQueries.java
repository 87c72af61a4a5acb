// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Relaying;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.FarMember;
import io.rhizome.mesh.v1.FindMembersResponse;
import io.rhizome.mesh.v1.MeetingPoints;
import io.rhizome.node.mesh.members.FarMembers.Question;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.members.SightingMessages;
import io.rhizome.node.protocol.previous.PreviousMessages;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.ServingRights;
import io.rhizome.scheduler.ServingRights.Fixed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Selects the members of other leaves that answer a leaf's question. Thread-safe. */
final class DirectoryQueries {
  /**
   * The holders of one version at each kind of place. A request can go on to two others if one
   * fails.
   */
  static final int HOLDERS = 3;

  static final int MEETING_POINTS = 3;

  private final Supplier<MembershipView> membership;
  private final Supplier<SortedMap<NodeId, Sighting>> sightings;
  private final Predicate<String> isLeaf;
  private final Function<Member, Place> places;

  private record Version(String model, long version) {
    static Version of(Residency held) {
      return new Version(held.model(), held.version());
    }
  }

  /**
   * The facts by which policy may exclude a holder. Their number does not grow with a fleet, so all
   * limited rights but the caller's own count as unknown.
   */
  private record PlaceKind(
      String tier, String zone, int securityLevel, boolean encrypted, ServingRights rights) {
    static final PlaceKind ANY = of(Place.UNKNOWN, Fixed.ALL);

    static PlaceKind of(Place place, ServingRights ofCaller) {
      boolean usable = place.rights().equals(Fixed.ALL) || place.rights().equals(ofCaller);
      return new PlaceKind(
          place.tier(),
          place.zone(),
          place.securityLevel(),
          place.encrypted(),
          usable ? place.rights() : Fixed.UNKNOWN);
    }
  }

  private record Group(Version version, PlaceKind kind) {}

  DirectoryQueries(
      Supplier<MembershipView> membership,
      Supplier<SortedMap<NodeId, Sighting>> sightings,
      Predicate<String> isLeaf,
      Function<Member, Place> places) {
    this.membership = membership;
    this.sightings = sightings;
    this.isLeaf = isLeaf;
    this.places = places;
  }

  /** Answers a caller at a site. Each caller gets other holders, and the same ones each time. */
  FindMembersResponse find(NodeId caller, String site, Question question) {
    Map<Boolean, List<Sighting>> byFar =
        sightings.get().values().stream()
            .sorted(
                Comparator.comparing((Sighting member) -> !member.presence().isPresent())
                    .thenComparingLong(member -> member.id().prefix() ^ caller.prefix()))
            .collect(
                Collectors.partitioningBy(
                    member -> isLeaf.test(siteOf(member)) && !siteOf(member).equals(site)));
    List<Sighting> far = byFar.getOrDefault(true, List.of());
    MembershipView view = membership.get();
    ServingRights ofCaller = view.member(caller).map(places).map(Place::rights).orElse(Fixed.ALL);
    Map<NodeId, List<Residency>> found = new HashMap<>();
    switch (question.subject()) {
      case ALL -> far.forEach(member -> found.put(member.id(), member.state().models()));
      case NODE ->
          far.stream()
              .filter(member -> member.id().toString().equals(question.name()))
              .forEach(member -> found.put(member.id(), List.of()));
      case MODEL ->
          addHolders(
              far,
              held ->
                  held.model().equals(question.name())
                      && (question.version() == 0 || held.version() == question.version()),
              member ->
                  view.member(member.id())
                      .filter(known -> known.status().usable())
                      .map(places)
                      .map(place -> PlaceKind.of(place, ofCaller))
                      .orElse(PlaceKind.ANY),
              HOLDERS,
              found);
      case CATALOGUE -> {
        Set<Version> followed =
            byFar.getOrDefault(false, List.of()).stream()
                .filter(member -> member.presence().isPresent())
                .flatMap(member -> member.state().models().stream())
                .filter(held -> held.state().isServed())
                .map(Version::of)
                .collect(Collectors.toSet());
        addHolders(
            far.stream().filter(member -> member.presence().isPresent()).toList(),
            held -> !followed.contains(Version.of(held)),
            member -> PlaceKind.ANY,
            1,
            found);
      }
    }
    FindMembersResponse.Builder response = FindMembersResponse.newBuilder();
    for (Sighting member : far) {
      List<Residency> models = found.get(member.id());
      if (models != null) {
        response.addMembers(describe(view, member, models));
      }
    }
    return response.build();
  }

  /**
   * Takes those that serve a version first, then those that store it. Absent ones explain a
   * failure.
   */
  private static void addHolders(
      List<Sighting> members,
      Predicate<Residency> wanted,
      Function<Sighting, PlaceKind> kinds,
      int limit,
      Map<NodeId, List<Residency>> found) {
    Map<Group, Integer> counts = new HashMap<>();
    Set<Version> named = new HashSet<>();
    for (int rank = 0; rank <= 2; rank++) {
      for (Sighting member : members) {
        for (Residency held : member.state().models()) {
          int ownRank = !member.presence().isPresent() ? 2 : held.state().isServed() ? 0 : 1;
          if (ownRank != rank || !wanted.test(held)) {
            continue;
          }
          Version version = Version.of(held);
          boolean isNew = named.add(version);
          if (rank == 2
              ? isNew
              : counts.merge(new Group(version, kinds.apply(member)), 1, Integer::sum) <= limit) {
            found.computeIfAbsent(member.id(), first -> new ArrayList<>()).add(held);
          }
        }
      }
    }
  }

  private static FarMember describe(MembershipView view, Sighting member, List<Residency> models) {
    FarMember.Builder described =
        PreviousMessages.farMember()
            .setInfo(
                SightingMessages.toMessage(member).toBuilder()
                    .clearModels()
                    .addAllModels(models.stream().map(SightingMessages::toMessage).toList()));
    Relaying relaying = view.member(member.id()).map(Member::relaying).orElse(Relaying.NONE);
    relaying.relays().forEach(relay -> described.addRelays(ByteString.copyFrom(relay.bytes())));
    return described.build();
  }

  /**
   * All leaves get the same points, so that they meet in one mesh. Empty if this node sees fewer
   * than half of the leaves' members that it remembers, as after its start.
   */
  Optional<MeetingPoints> meetingPoints() {
    List<Member> present =
        membership.get().members().values().stream()
            .filter(member ->
                member.status().usable()
                    && isLeaf.test(member.state().labels().getOrDefault("site", "")))
            .toList();
    if (2L * present.size()
        < sightings.get().values().stream().filter(member -> isLeaf.test(siteOf(member))).count()) {
      return Optional.empty();
    }
    return Optional.of(
        MeetingPoints.newBuilder()
            .addAllAddresses(
                present.stream()
                    .filter(member -> !member.relaying().dialsOutOnly())
                    .limit(MEETING_POINTS)
                    .map(member -> member.state().mesh().toString())
                    .toList())
            .build());
  }

  private static String siteOf(Sighting member) {
    return member.state().labels().getOrDefault("site", "");
  }
}
