// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class EligibleSitesTest {
  private static final JobSpec SPEC =
      new JobSpec(new JobId("a"), "lab", "digits", 0, 0, Duration.ofHours(1));
  private static final RouteRules EUROPEAN = new RouteRules(List.of("eu"), List.of("core"), 0);

  /** A single node in a zone, with the same rules for every model. */
  private record Alone(String zone, RouteRules rules) implements ClusterView {
    @Override
    public NodeId self() {
      return NodeId.ofPublicKey(new byte[] {0});
    }

    @Override
    public long nowNanos() {
      return 0;
    }

    @Override
    public Holders holders(String model) {
      return Holders.NONE;
    }

    @Override
    public Optional<NodeView> node(NodeId id) {
      Place place = new Place("", "south", "edge", zone, 0);
      return Optional.of(NodeView.here(id, Load.UNKNOWN, place));
    }

    @Override
    public RouteRules rules(Request request) {
      return request.model().equals("digits") ? rules : RouteRules.NONE;
    }
  }

  private static Optional<String> denialReason(String zone, RouteRules rules) {
    ModelNames names = ModelNames.watching(new TestPolicy(0).store(), model -> Holders.NONE);
    return new EligibleSites(
            () -> new Alone(zone, rules), names, "south", "", () -> false, NodeRuntime.system())
        .denialReason(SPEC);
  }

  @Test
  void storesNoJobThatNeedsEncryptionUnlessTheWholeSiteHasIt() {
    RouteRules rules = RouteRules.NONE.requiringEncryption(true);
    assertThat(denialReason("eu", rules)).get().asString().contains("every node of the site");
  }

  @Test
  void doesNotStoreItemsOutsideTheirModelsResidencyZones() {
    assertThat(denialReason("us", EUROPEAN)).contains("residencyZones [eu] exclude zone 'us'");
    assertThat(denialReason("us", RouteRules.NONE)).isEmpty();
    assertThat(denialReason("eu", EUROPEAN)).describedAs("they may run elsewhere").isEmpty();
  }

  /** Holders of any model at their places; the first of them is this node. */
  private record Placed(SortedMap<NodeId, Place> places, List<NodeId> cut) implements ClusterView {
    @Override
    public NodeId self() {
      return EligibleSitesTest.node(0);
    }

    @Override
    public long nowNanos() {
      return 0;
    }

    @Override
    public Holders holders(String model) {
      return new Holders(new TreeMap<>(Map.of(1L, List.copyOf(places.keySet()))));
    }

    @Override
    public Optional<NodeView> node(NodeId id) {
      Reachability reached = cut.contains(id) ? Reachability.NONE : Reachability.DIRECT;
      return Optional.ofNullable(places.get(id))
          .map(place -> NodeView.unheard(id, false, reached, 0, place));
    }

    @Override
    public RouteRules rules(Request request) {
      return RouteRules.NONE;
    }
  }

  private static NodeId node(int number) {
    return NodeId.ofPublicKey(new byte[] {(byte) number});
  }

  private static Place place(String site, double price, double weight) {
    return new Place("", site, "", "", 0, price, weight);
  }

  private static SortedSet<NodeId> avoided(JobPlacement.Objective objective, NodeId... cut) {
    SortedMap<NodeId, Place> places = new TreeMap<>();
    places.put(node(0), place("south", 0, 5));
    places.put(node(1), place("south", 0, 5));
    places.put(node(2), place("north", 2, 1));
    places.put(node(3), place("", 0, Place.NO_ENERGY_WEIGHT));
    JobSpec spec =
        new JobSpec(
            new JobId("a"),
            "lab",
            "digits",
            0,
            0,
            Duration.ofHours(1),
            JobSource.UNKNOWN,
            new JobPlacement(objective, Optional.empty(), false));
    ModelNames names = ModelNames.watching(new TestPolicy(0).store(), model -> Holders.NONE);
    return new EligibleSites(
            () -> new Placed(places, List.of(cut)),
            names,
            "south",
            "",
            () -> false,
            NodeRuntime.system())
        .avoided(spec, Request.entering("digits", 0, 9));
  }

  @Test
  void avoidsNodesThatAreWorseForTheJobsObjective() {
    assertThat(avoided(JobPlacement.Objective.LATENCY)).isEmpty();
    assertThat(avoided(JobPlacement.Objective.COST)).containsExactly(node(2));
    assertThat(avoided(JobPlacement.Objective.ENERGY))
        .containsExactlyInAnyOrder(node(0), node(1), node(3));
  }

  @Test
  void usesTheNextBestNodesIfTheBestIsUnreachable() {
    assertThat(avoided(JobPlacement.Objective.ENERGY, node(2)))
        .as("those at north weigh less still")
        .containsExactly(node(3));
  }

  @Test
  void offersASiteOverItsLinkCapOnlyIfThereIsNoOther() {
    SortedMap<NodeId, Place> places = new TreeMap<>();
    ModelNames names = ModelNames.watching(new TestPolicy(0).store(), model -> Holders.NONE);
    EligibleSites sites =
        new EligibleSites(
            () -> new Placed(places, List.of()),
            names,
            "south",
            "",
            () -> false,
            NodeRuntime.system());
    Job job = new Job(SPEC, 1, 0);
    places.put(node(1), place("north", 0, 0).withLink(LinkState.CAP_SPENT));
    assertThat(sites.apply(job)).extracting("site").containsExactly("north");
    places.put(node(2), place("west", 0, 0));
    assertThat(sites.apply(job)).extracting("site").containsExactly("west");
  }

  @Test
  void aClosedTimeWindowDoesNotPreventStoringItems() {
    assertThat(denialReason("eu", EUROPEAN.closedFor("not now"))).isEmpty();
    assertThat(denialReason("us", EUROPEAN.closedFor("not now"))).isPresent();
  }
}
