// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RenewersTest {
  private final Roster.Entry hq1 = node("hq-1", "hq");
  private final Roster.Entry hq2 = node("hq-2", "hq");
  private final Roster.Entry bow = node("bow", "ship-1");
  private final Roster.Entry stern = node("stern", "ship-1");
  private final Roster.Entry other = node("aft", "ship-2");
  private final Renewers fleet =
      new Renewers(List.of(hq1, hq2, bow, stern, other), List.of(hq1.id(), hq2.id()));

  private static Roster.Entry node(String name, String site) {
    return Roster.Entry.of(name, Identity.generate(), new TreeMap<>(Map.of("site", site)));
  }

  @Test
  void aShipAsksItsOwnSiteFirstAndThenTheVotersButNoOtherShip() {
    assertThat(fleet.of(bow)).containsExactly(stern.key(), hq1.key(), hq2.key());
    assertThat(fleet.of(other)).containsExactly(hq1.key(), hq2.key());
  }

  @Test
  void onlyANodeThatIsAloneRenewsItself() {
    assertThat(new Renewers(List.of(hq1), List.of(hq1.id())).of(hq1)).containsExactly(hq1.key());
    assertThat(new Renewers(List.of(hq1, bow), List.of(hq1.id())).of(hq1))
        .containsExactly(bow.key());
  }

  @Test
  void renewersAreLackingWithoutAnotherEnrolledNodeOrOneOfTheSite() {
    assertThat(fleet.areLacking(other.id(), List.of(other.id()))).isTrue();
    assertThat(fleet.areLacking(other.id(), List.of(node("retired", "hq").id()))).isTrue();
    assertThat(fleet.areLacking(bow.id(), List.of(hq1.id()))).isTrue();

    assertThat(fleet.areLacking(other.id(), List.of(hq1.id()))).isFalse();
    assertThat(fleet.areLacking(bow.id(), List.of(stern.id()))).isFalse();
    assertThat(fleet.areLacking(bow.id(), List.of())).as("a certificate without terms").isFalse();
  }
}
