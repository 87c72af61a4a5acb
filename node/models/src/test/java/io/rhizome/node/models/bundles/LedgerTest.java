// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.BundleLedger;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LedgerTest {
  private static BundleLedger.Kept writtenAt(long millis) {
    return BundleLedger.Kept.newBuilder()
        .setId("at-" + millis)
        .setWrittenMillis(millis)
        .setPolicyVersion(millis)
        .build();
  }

  private static BundleLedger.Load load(String model, long version) {
    return BundleLedger.Load.newBuilder().setModel(model).setVersion(version).build();
  }

  @Test
  void lateBundlesNeverDisplaceTheLatest() {
    Ledger ledger = Ledger.EMPTY.with(writtenAt(1_000));
    for (int millis = 1; millis <= 300; millis++) {
      ledger = ledger.with(writtenAt(millis));
    }

    assertThat(ledger.keptIds()).containsExactlyInAnyOrder("at-1000", "at-298", "at-299", "at-300");
    assertThat(ledger.latestMillis(1_000)).isEqualTo(1_000);
    assertThat(ledger.aheadOf(5)).contains(writtenAt(1_000));
    assertThat(ledger.stored().getSeenCount()).isLessThan(300);
    assertThat(ledger.keptIds()).allMatch(ledger::hasSeen);
  }

  @Test
  void aBundleFromAClockThatIsAheadBlocksNoLaterOne() {
    Ledger ahead =
        Ledger.EMPTY.with(writtenAt(100)).with(writtenAt(9_000)).withConfirmation(5, 9_000, 200);

    assertThat(ahead.latestMillis(300)).isEqualTo(100);
    assertThat(ahead.withConfirmation(5, 250, 300).stored().getConfirmedMillis()).isEqualTo(250);
    assertThat(ahead.takesConfirmation(6, 8_000, 9_500)).isTrue();
    assertThat(ahead.takesConfirmation(5, 9_000, 300)).isFalse();
    assertThat(ahead.takesConfirmation(6, 0, 300)).isFalse();
  }

  @Test
  void aLateBundleNeitherAgesPolicyNorReplacesANewerLoad() {
    Ledger ledger =
        Ledger.EMPTY
            .withConfirmation(9, 900, 1_000)
            .withLoads(List.of(load("a", 3)))
            .withConfirmation(5, 500, 1_000)
            .withLoads(List.of(load("a", 2), load("b", 1)));

    assertThat(ledger.stored().getConfirmedMillis()).isEqualTo(900);
    assertThat(ledger.stored().getLoadsList()).containsExactly(load("a", 3), load("b", 1));
  }
}
