// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetQuoteRequest;
import io.rhizome.mesh.v1.GetQuoteResponse;
import io.rhizome.mesh.v1.PlacementProfile;
import io.rhizome.node.jobs.batch.SiteSurvey.SiteNodes;
import io.rhizome.node.jobs.site.Market.Quote;
import io.rhizome.node.jobs.site.Market.Standing;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.placement.VersionKey;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The site home has a model of 2 GB, and each link costs 3 for a gigabyte. */
class SiteQuotesTest {
  private static final GetQuoteResponse HOLDER =
      GetQuoteResponse.newBuilder()
          .setWorkers(4)
          .setProfile(PlacementProfile.newBuilder().setEngine("onnx").setFileBytes(2_000_000_000L))
          .build();
  private static final GetQuoteResponse EMPTY =
      GetQuoteResponse.newBuilder().setWorkers(16).build();

  private final SortedMap<String, SiteNodes> sites = new TreeMap<>();
  private final Map<NodeId, CompletableFuture<GetQuoteResponse>> answers = new HashMap<>();
  private final Map<NodeId, GetQuoteRequest> asked = new HashMap<>();
  private long remainingBytes = Long.MAX_VALUE;
  private Optional<String> placementDenialReason = Optional.empty();
  private final SiteQuotes quotes =
      new SiteQuotes(
          "home",
          new QuoteCache(this::ask, () -> 0),
          new RunSamples(),
          site -> new SiteFacts(0, 0, Map.of("home", new SiteFacts.Link(3, remainingBytes, false))),
          model -> placementDenialReason);

  private CompletableFuture<GetQuoteResponse> ask(NodeId node, GetQuoteRequest request) {
    asked.put(node, request);
    return Objects.requireNonNull(answers.get(node));
  }

  private static NodeId id(String site) {
    return NodeId.ofPublicKey(site.getBytes(StandardCharsets.UTF_8));
  }

  private CompletableFuture<GetQuoteResponse> add(String site, boolean holds) {
    Place place = new Place("", site, "", "", 0);
    List<NodeView> nodes = List.of(NodeView.here(id(site), Load.UNKNOWN, place));
    sites.put(site, new SiteNodes(place, nodes, holds ? nodes : List.of(), holds, ""));
    return answers.computeIfAbsent(id(site), first -> new CompletableFuture<>());
  }

  private Optional<List<Quote>> all() {
    return quotes.of(new SiteSurvey(new VersionKey("m", 1), true, sites), List.of("cloud"));
  }

  private Quote cloud() {
    return all().orElseThrow().get(1);
  }

  @Test
  void asksASiteWithoutTheModelOnceItsNeedsAreKnownAndPricesItsTransfer() {
    CompletableFuture<GetQuoteResponse> home = add("home", true);
    add("cloud", false).complete(EMPTY);

    assertThat(all()).isEmpty();
    assertThat(asked).containsOnlyKeys(id("home"));
    home.complete(HOLDER);

    assertThat(cloud().standing()).isEqualTo(Standing.LOADABLE);
    assertThat(cloud().modelCost()).isEqualTo(6);
    assertThat(asked.values())
        .extracting(GetQuoteRequest::getProfile)
        .contains(HOLDER.getProfile());
  }

  @Test
  void residencyCapsAndPlacementExcludeASite() {
    add("home", true).complete(HOLDER);
    add("cloud", false).complete(EMPTY);

    remainingBytes = 1_000;
    assertThat(cloud().reason()).contains("monthlyCapGb");
    placementDenialReason = Optional.of("no Placement applies to it");
    assertThat(cloud().reason()).isEqualTo("it lacks the model, and no Placement applies to it");
    sites.put(
        "cloud", new SiteNodes(Place.UNKNOWN, List.of(), List.of(), false, "residencyZones [eu]"));
    assertThat(cloud()).isEqualTo(Quote.excluded("cloud", "residencyZones [eu]"));
  }

  @Test
  void aSiteThatVanishesKeepsItsLastQuoteAsALostOne() {
    add("home", true).complete(HOLDER);
    add("cloud", false).complete(EMPTY);
    Quote before = cloud();

    sites.remove("cloud");

    assertThat(cloud()).isEqualTo(before.lost("it cannot be reached"));
  }
}
