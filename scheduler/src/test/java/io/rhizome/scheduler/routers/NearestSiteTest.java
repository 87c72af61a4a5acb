// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.at;
import static io.rhizome.scheduler.Views.bare;
import static io.rhizome.scheduler.Views.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.Views;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class NearestSiteTest {
  private static final Place HERE = new Place("eu", "berlin", "edge", "", 0);
  private static final Place NEAR = new Place("eu", "potsdam", "edge", "", 0);
  private static final Place FAR = new Place("eu", "lisbon", "core", "", 0);
  private static final Place CLOUD = new Place("eu", "rented", "cloud", "", 0);

  private final Views views = new Views().put(with(bare(0), HERE));

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void overflowsByDistanceAndToTheCloudLast(int fullSites) {
    addHolder(1, HERE, 9, fullSites >= 1);
    addHolder(2, NEAR, 5, fullSites >= 2);
    addHolder(3, FAR, 40, fullSites >= 3);
    addHolder(4, CLOUD, 1, false);
    assertChosen(new NearestSite(), fullSites + 1);
  }

  @Test
  void spreadsOverTheNearestSiteWithAKnownDistance() {
    addHolder(1, NEAR, 5, false);
    addHolder(2, NEAR, 5, false);
    addHolder(3, FAR, -1, false);
    assertChosen(new NearestSite(), 1, 2);
  }

  @Test
  void picksTheLowestEstimateIfAllAreFull() {
    addHolder(1, NEAR, 5, true);
    addHolder(2, CLOUD, 1, true);
    assertChosen(new NearestSite(), 2);
  }

  @ParameterizedTest
  @EnumSource(names = {"CAP_SPENT", "EXPECTED_OUTAGE"})
  void usesALinkThatIsNotOpenOnlyAsALastResort(LinkState state) {
    addHolder(1, NEAR.withLink(state), 5, false);
    assertChosen(new NearestSite(), 1);
    addHolder(2, CLOUD, 40, true);
    assertChosen(new NearestSite(), 2);
    assertChosen(new HotCold(), 2);
  }

  @Test
  void aBurstDoesNotSpillPastASiteThatHasNotReported() {
    addHolder(1, HERE, 1, false);
    addHolder(3, CLOUD, 1, false);
    views.holder(with(with(at(bare(2), MILLI, Load.UNKNOWN.plus(7)), NEAR), 7, Long.MAX_VALUE), 1);
    Request request = Request.entering(Views.MODEL, 0, 0);
    assertThat(new NearestSite().route(request, views.from(0), new Random(1)).ask())
        .containsExactly(Views.node(2));

    addHolder(1, HERE, 1, true);

    assertChosen(new NearestSite(), 2);
  }

  private void addHolder(int number, Place place, long rttMillis, boolean full) {
    views.holder(
        with(at(bare(number), rttMillis * MILLI, new Load(full ? 8 : 7, 8, 0, MILLI)), place), 1);
  }

  private void assertChosen(Router router, Integer... holders) {
    assertThat(Draws.counts(router, views.from(0), 100)).containsOnlyKeys(holders);
  }
}
