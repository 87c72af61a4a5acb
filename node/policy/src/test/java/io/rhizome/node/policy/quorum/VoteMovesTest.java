// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.link.SitePrices;
import io.rhizome.node.policy.quorum.VoterPlanner.Step;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The planners of a whole mesh in virtual time. A node's name starts with its site. */
@Tag("slow")
class VoteMovesTest {
  private static final String SIX = "a1 a2 b1 b2 c1 c2";

  private static final int TICK_SECONDS = 5;

  @TempDir Path dir;
  private final Map<String, NodeId> ids = new TreeMap<>();
  private final SortedMap<NodeId, String> names = new TreeMap<>();
  private final SortedMap<String, VoterPlanner> planners = new TreeMap<>();
  private final Set<String> voters = new TreeSet<>();
  private final Set<String> cutSites = new TreeSet<>();
  private final Set<String> behindNat = new TreeSet<>();
  private final Set<String> deaf = new TreeSet<>();
  private final Set<String> meteredSites = new TreeSet<>();

  private final Set<String> leaves = new TreeSet<>();

  private String leader = "";
  private int wanted = 3;
  private int changes;
  private int invitations;
  private long nowNanos;

  /** Starts a mesh whose first voter leads. */
  private void start(String nodes, String voting) throws IOException {
    List<Roster.Entry> entries = new ArrayList<>();
    for (String name : nodes.split(" ", -1)) {
      Identity identity = Identity.loadOrCreate(dir.resolve(name));
      entries.add(Roster.Entry.of(name, identity, new TreeMap<>(Map.of("site", site(name)))));
      ids.put(name, identity.nodeId());
      names.put(identity.nodeId(), name);
    }
    EnrolledMembers enrolled = EnrollmentFixtures.of(new Roster(entries, List.of()));
    ids.forEach((name, id) -> {
      VoterLinks links =
          new VoterLinks(
              (site, other) ->
                  !site.equals(other)
                      && (meteredSites.contains(site)
                          || meteredSites.contains(other)
                          || isOfficeLink(site, other)),
              node -> behindNat.contains(names.get(node)),
              this::prices);
      planners.put(
          name, new VoterPlanner(id, enrolled, links, ofMinutes(1).toNanos(), () -> nowNanos));
    });
    voters.addAll(List.of(voting.split(" ", -1)));
    leader = voting.substring(0, 2);
  }

  /** The links of the site h are thin, and those between the other sites seem free. */
  private static boolean isOfficeLink(String site, String other) {
    return site.equals("h") || other.equals("h");
  }

  private SitePrices prices() {
    return new SitePrices() {
      @Override
      public boolean isPriced(String site, String other) {
        return isLeaf(site) || isLeaf(other);
      }

      @Override
      public boolean isPricedSite(String site) {
        return isLeaf(site);
      }

      @Override
      public boolean isLeaf(String site) {
        return leaves.contains(site);
      }
    };
  }

  private static String site(String node) {
    return node.substring(0, 1);
  }

  private Set<NodeId> ids(Collection<String> nodes) {
    return nodes.stream().map(ids::get).collect(Collectors.toSet());
  }

  private List<String> reachableFrom(String node) {
    return ids.keySet().stream()
        .filter(other ->
            site(other).equals(site(node))
                || !(cutSites.contains(site(node)) || cutSites.contains(site(other))))
        .toList();
  }

  private boolean hasMajority(String node) {
    return reachableFrom(node).stream().filter(voters::contains).count() > voters.size() / 2;
  }

  private void pass(Duration time) {
    for (long second = 0; second < time.toSeconds(); second += TICK_SECONDS) {
      nowNanos += ofSeconds(TICK_SECONDS).toNanos();
      planners.forEach((name, planner) -> planner.observe(ids(reachableFrom(name)), ids(voters)));
      if (!voters.contains(leader) || !hasMajority(leader)) {
        leader = voters.stream().filter(this::hasMajority).findFirst().orElse(leader);
      }
      if (hasMajority(leader)) {
        VoterPlanner leading = Objects.requireNonNull(planners.get(leader));
        leading.nextStep(ids(voters), wanted).ifPresent(step -> execute(leading, step));
      }
    }
  }

  private void execute(VoterPlanner leading, Step step) {
    if (step instanceof Step.Invite invite) {
      invitations++;
      assertThat(leading.mayJoin(invite.node(), ids(voters))).isTrue();
      if (!deaf.contains(names.get(invite.node())) && voters.add(names.get(invite.node()))) {
        changes++;
      }
      return;
    }
    NodeId node = step instanceof Step.Remove gone ? gone.node() : ((Step.Retire) step).node();
    assertThat(leading.mayRemove(node)).isTrue();
    voters.remove(names.get(node));
    changes++;
    if (step instanceof Step.Retire) {
      assertThat(voters).hasSizeGreaterThanOrEqualTo(leaves.isEmpty() ? Math.min(wanted, 3) : 1);
      assertThat(reachableFrom(leader)).containsAll(voters);
    }
  }

  private String votingSites() {
    return voters.stream().map(VoteMovesTest::site).collect(Collectors.joining());
  }

  private void outage(String site, Duration time) {
    cutSites.add(site);
    pass(time);
    cutSites.remove(site);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c"})
  void fiveMinutesAfterAnOutageAnyOneSiteMayBeCut(String first) throws IOException {
    start(SIX, "a1 b1 c1");
    pass(ofMinutes(1));
    outage(first, ofMinutes(3));
    assertThat(votingSites()).hasSize(3).doesNotContain(first);

    pass(ofMinutes(3));

    assertThat(votingSites()).isEqualTo("abc");
    int settled = changes;
    pass(ofHours(1));
    assertThat(changes).isEqualTo(settled).isEqualTo(4);
  }

  @Test
  void aSiteThatKeepsFailingGetsItsVoteBackLessAndLessOften() throws IOException {
    start(SIX, "a1 b1 c1");

    for (int cycle = 0; cycle < 30; cycle++) {
      pass(ofMinutes(5));
      outage("c", ofMinutes(2));
    }

    assertThat(changes).isEqualTo(2 + 4 + 4);
    pass(ofMinutes(10));
    assertThat(votingSites()).isEqualTo("abc");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1 b1 c1", "c1 a1 b1", "c1 c2 a1", "c1"})
  void votesLeaveAPricedLinkWhoeverLeads(String voting) throws IOException {
    meteredSites.add("c");
    start(SIX, voting);

    pass(ofMinutes(5));

    assertThat(votingSites()).isIn("aab", "abb");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1 b1 c1", "b1 a1 c1", "c1 a1 b1"})
  void votesLeaveAThinLinkAlthoughMostNodesAreBehindIt(String voting) throws IOException {
    meteredSites.add("c");
    start(SIX + " c3 c4 c5", voting);

    pass(ofHours(1));

    assertThat(votingSites()).isIn("aab", "abb");
    assertThat(changes).isEqualTo(2);
  }

  @Test
  void votesComeToRestIfAllLinksAreThin() throws IOException {
    meteredSites.addAll(List.of("a", "b", "c"));
    start(SIX, "a1 b1 c1");
    pass(ofMinutes(30));
    int settled = changes;

    pass(ofHours(2));

    assertThat(changes).isEqualTo(settled);
  }

  @Test
  void aLinkThatSeemsThinForAMomentMovesNothing() throws IOException {
    start(SIX, "a1 b1 c1");
    pass(ofMinutes(5));

    meteredSites.add("c");
    pass(ofSeconds(20));
    meteredSites.clear();
    pass(ofMinutes(5));

    assertThat(invitations).isZero();
  }

  @Test
  void nodesBehindANatVoteOnlyIfNoOthersExist() throws IOException {
    behindNat.addAll(List.of("b1", "c1"));
    start("a1 a2 b1 c1", "a1");

    pass(ofMinutes(10));

    assertThat(voters).hasSize(3).contains("a1", "a2");
    assertThat(changes).isEqualTo(2);
  }

  @Test
  void aNodeThatDoesNotTakeItsVoteIsAskedLessAndLessOften() throws IOException {
    deaf.add("c1");
    start("a1 a2 b1 c1", "a1 a2 b1");
    pass(ofHours(2));
    invitations = 0;

    pass(ofHours(1));

    assertThat(invitations).isLessThanOrEqualTo(20);
    assertThat(voters).containsExactly("a1", "a2", "b1");
  }

  @Test
  void theVotersFollowTheirDesiredNumberUpAndDown() throws IOException {
    start(SIX, "a1 b1 c1");
    wanted = 5;
    pass(ofMinutes(1));
    assertThat(voters).hasSize(5);

    wanted = 3;
    pass(ofMinutes(1));

    assertThat(votingSites()).isEqualTo("abc");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void votesSpreadAgainAfterRandomOutages(int seed) throws IOException {
    Random random = new Random(seed);
    start(SIX, "a1 b1 c1");
    for (int i = 0; i < 20; i++) {
      pass(ofSeconds(random.nextInt(400)));
      outage("abc".substring(i % 3, i % 3 + 1), ofSeconds(random.nextInt(200)));
    }

    pass(ofMinutes(70));

    assertThat(votingSites()).isEqualTo("abc");
  }

  @Test
  void votesReturnToTheOfficeFromManyShipsBehindNats() throws IOException {
    behindNat.addAll(List.of("a1", "b1", "c1", "d1", "e1"));
    start("h1 h2 h3 a1 b1 c1 d1 e1", "a1 b1 c1");

    pass(ofMinutes(15));

    assertThat(votingSites()).isEqualTo("hhh");
  }

  @ParameterizedTest
  @ValueSource(strings = {"h1", "h1 h2", "h1 h2 h3"})
  void leavesHandTheirVotesToAnOfficeOfAnySizeAndNeverTakeThemBack(String office)
      throws IOException {
    leaves.addAll(List.of("a", "b", "c", "d"));
    meteredSites.addAll(leaves);
    start(office + " a1 a2 a3 a4 b1 c1 d1", "a1 b1 c1");
    pass(ofMinutes(2));
    assertThat(voters).containsExactly(office.split(" ", -1));
    int settled = changes;

    outage("h", ofMinutes(10));
    pass(ofHours(1));

    assertThat(changes).isEqualTo(settled);
  }
}
