// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.scheduler.placement.SiteFacts;
import java.time.LocalTime;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SiteSpecsTest {
  private static final String GUIDE =
      "'tier': 'edge', 'links': [{'to': 'hq', 'pricePerGb': 8, 'monthlyCapGb': 100}]";
  private final TestPolicy policy = new TestPolicy(0);

  private void site(String name, String fields) {
    policy.put("Site", name, "{" + fields.replace('\'', '"') + "}");
  }

  private void ships(int count, String fields) {
    for (int i = 1; i <= count; i++) {
      site("ship" + i, fields);
    }
  }

  private SiteSpecs terms() {
    return SiteSpecs.of(policy.store().snapshot());
  }

  private SiteFacts.Link between(String one, String other) {
    return SiteFacts.between(
        one,
        terms().facts(one, LocalTime.NOON, to -> 0),
        other,
        terms().facts(other, LocalTime.NOON, to -> 0));
  }

  @Test
  void twoShipsWithAPriceToTheOfficeReachEachOtherOverBothPrices() {
    ships(2, GUIDE);

    assertThat(terms().isPriced("ship1", "ship2")).isTrue();
    assertThat(between("ship1", "ship2").pricePerGb()).isEqualTo(16);
    assertThat(between("ship1", "hq").pricePerGb()).isEqualTo(8);
    assertThat(terms().isPriced("ship1", "yard")).isFalse();
    assertThat(terms().isPricedSite("hq")).isFalse();
    assertThat(terms().isLeaf("ship1")).isFalse();
  }

  @Test
  void onlyALeafWhoseDocumentAsksForItTakesAnExcerpt() {
    site("new", GUIDE + ", 'policyExcerpt': true");
    assertThat(terms().takesExcerpt("new")).isFalse();

    ships(3, GUIDE);
    assertThat(terms().takesExcerpt("new")).isTrue();
    assertThat(terms().isLeaf("ship1")).isTrue();
    assertThat(terms().takesExcerpt("ship1")).isFalse();
  }

  @Test
  void anUplinkPricesEveryDestinationThatHasNoPriceOfItsOwn() {
    site(
        "ship",
        "'uplink': {'pricePerGb': 8}, 'links': [{'to': 'port', 'pricePerGb': 0}, {'to': 'yard', 'monthlyCapGb': 1}]");
    site("rig", "'uplink': {'pricePerGb': 3, 'monthlyCapGb': 2}");

    assertThat(between("hq", "ship").pricePerGb()).isEqualTo(8);
    assertThat(between("ship", "yard")).isEqualTo(new SiteFacts.Link(8, 1_000_000_000, false));
    assertThat(between("ship", "rig")).isEqualTo(new SiteFacts.Link(11, 2_000_000_000, false));
    assertThat(between("port", "ship")).isEqualTo(SiteFacts.Link.FREE);
    assertThat(terms().isPriced("ship", "port")).isFalse();
    assertThat(terms().isPriced("hq", "ship")).isTrue();
    assertThat(terms().isPriced("hq", "port")).isFalse();
  }

  @Test
  void theEdgeIsThePricedEndWhicheverSiteDescribesTheLink() {
    site("hq", "'tier': 'office', 'links': [{'to': 'shop', 'pricePerGb': 1}]");
    site("shop", "'tier': 'edge'");
    site("rented", "'tier': 'cloud', 'uplink': {'pricePerGb': 0.1}");

    assertThat(Stream.of("hq", "shop", "rented").filter(terms()::isPricedSite))
        .containsExactly("shop");
  }

  @Test
  void fourPricedSitesAreLeavesButNotTheSiteThatTheyNameNorTwoWithAFreeLink() {
    ships(4, GUIDE);
    site("hq", "'tier': 'edge', 'links': [{'to': 'rented', 'pricePerGb': 0.1}]");
    site("tug", "'uplink': {'pricePerGb': 8}, 'links': [{'to': 'barge', 'pricePerGb': 0}]");
    site("barge", "'uplink': {'pricePerGb': 8}");

    assertThat(Stream.of("ship1", "ship4", "hq", "rented", "tug", "barge").filter(terms()::isLeaf))
        .containsExactly("ship1", "ship4");
    assertThat(terms().isPriced("ship1", "yard")).isTrue();
  }

  private void enroll(String... sites) {
    for (String site : sites) {
      policy.put("Node", site, "{\"labels\":{\"site\":\"%s\"}}".formatted(site));
    }
  }

  @Test
  void fourEdgeSitesOfAPatternAreLeavesWithoutAPrice() {
    site("shops", "'sites': 'shop-*', 'tier': 'edge'");
    site("halls", "'sites': 'hall-*', 'tier': 'core'");
    site("yard", "'tier': 'edge'");
    enroll("hall-1", "yard", "shop-1", "shop-2", "shop-3");
    assertThat(terms().isPriced("shop-1", "yard")).isFalse();

    enroll("shop-4");

    assertThat(Stream.of("shop-1", "shop-4", "hall-1", "yard").filter(terms()::isLeaf))
        .containsExactly("shop-1", "shop-4");
    assertThat(terms().isPricedSite("shop-1")).as("last in line for duties").isTrue();
    assertThat(terms().paysForTraffic("shop-1")).isFalse();
    assertThat(between("shop-1", "yard")).isEqualTo(SiteFacts.Link.FREE);
  }

  @Test
  void sitesOnFreeLinksStayFlatWithoutACoreOrIfTheyNameAFreeLink() {
    site("shops", "'sites': 'shop-*', 'tier': 'edge'");
    enroll("shop-1", "shop-2", "shop-3", "shop-4");
    assertThat(terms().isLeaf("shop-1")).isFalse();

    enroll("hq");
    assertThat(terms().isLeaf("shop-1")).isTrue();

    site("shops", "'sites': 'shop-*', 'tier': 'edge', 'links': [{'to': 'hq', 'pricePerGb': 0}]");
    assertThat(terms().isLeaf("shop-1")).isFalse();
  }

  @Test
  void aPatternThatMatchesEveryNameMakesNoLeavesWithoutAPrice() {
    site("all", "'sites': '*', 'tier': 'edge'");
    site("laptop", "'tier': 'edge'");
    enroll("hq", "laptop", "shop-1", "shop-2", "shop-3");

    assertThat(terms().isLeaf("hq")).isFalse();
  }
}
