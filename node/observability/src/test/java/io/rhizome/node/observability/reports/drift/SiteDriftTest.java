// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.DriftSubject;
import io.rhizome.v1.FeatureMoments;
import io.rhizome.v1.ReferenceChange;
import io.rhizome.v1.Report;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SiteDriftTest {
  private final Random random = new Random(1);
  private final SampleOutbox node = new SampleOutbox();
  private SiteDrift site = new SiteDrift("s");
  private long minute;

  private static DriftSubject version(long version) {
    return DriftSubject.newBuilder().setModel("m").setVersion(version).build();
  }

  /** Sends requests within one minute, and returns the status that they leave. */
  private DriftStatus send(long version, int requests, DoubleSupplier value) {
    for (int i = 0; i < requests; i++) {
      node.addRequest(version(version), false, minute * Minutes.MILLIS)
          .addNumber("x", value.getAsDouble());
    }
    site.onReports(
        List.of(Report.newBuilder().setMinute(minute++).addAllDriftSamples(node.take()).build()),
        nowMillis());
    return status(version);
  }

  private DriftStatus status(long version) {
    return site.statuses(minute * Minutes.MILLIS).stream()
        .filter(status -> status.getSubject().equals(version(version)))
        .findFirst()
        .orElseThrow();
  }

  private long nowMillis() {
    return minute * Minutes.MILLIS;
  }

  private double shifted() {
    return 2 + random.nextGaussian();
  }

  @Test
  void learnsDriftsAndRecovers() {
    assertThat(send(1, 350, random::nextGaussian).getState()).isEqualTo("learning");
    assertThat(send(1, 50, random::nextGaussian).getState()).isEqualTo("waiting");
    assertThat(send(1, 100, random::nextGaussian).getState()).isEqualTo("steady");
    DriftStatus drift = send(1, 150, this::shifted);
    assertThat(drift.getState()).isEqualTo("drifting");
    assertThat(drift.getFeatures(0).getRecent()).isCloseTo(2, within(0.3));
    assertThat(send(1, 400, random::nextGaussian).getState()).isEqualTo("steady");
  }

  @Test
  void findsASensorThatIsStuckOrNoisyAtTheUsualMean() {
    for (int deviation : List.of(0, 3)) {
      send(1 + deviation, 400, random::nextGaussian);
      DriftStatus drift = send(1 + deviation, 400, () -> deviation * random.nextGaussian());
      assertThat(drift.getState()).isEqualTo("drifting");
      assertThat(drift.getFeatures(0).getMeasure()).isEqualTo("deviation");
    }
  }

  @Test
  void allowsForRunsOfSimilarRequestsThatTheReferenceHadToo() {
    for (int run = 0; run < 1_000; run++) {
      double scene = random.nextGaussian();
      assertThat(send(1, 25, () -> scene + random.nextGaussian()).getState())
          .isNotEqualTo("drifting");
    }
  }

  @Test
  void givesEachVersionItsOwnReferenceAndRetiresAReplacedOne() {
    send(1, 400, random::nextGaussian);
    send(1, 200, this::shifted);
    minute += 10;
    assertThat(send(2, 600, this::shifted).getState()).isEqualTo("steady");
    assertThat(status(1).getState()).isEqualTo("idle");
  }

  @Test
  void aVersionThatWasLastUsedUnderAClockAheadHidesNoDriftOfTheNext() {
    minute = 1_000_000;
    send(1, 400, random::nextGaussian);
    minute = 0;
    send(2, 400, random::nextGaussian);

    assertThat(send(2, 200, this::shifted).getState()).isEqualTo("drifting");
    assertThat(status(1).getState()).isEqualTo("idle");
  }

  @Test
  void aVersionFromTheFutureDoesNotReturnWithItsDate() {
    minute = 100;
    send(1, 400, random::nextGaussian);
    minute = 0;
    while (minute < 120) {
      assertThat(send(2, 50, random::nextGaussian).getState()).isNotEqualTo("idle");
    }
  }

  @Test
  void driftFromTheFutureIsIdleUntilSamplesCome() {
    minute = 1_000_000;
    send(1, 400, random::nextGaussian);
    send(1, 200, this::shifted);
    minute = 0;

    assertThat(status(1).getState()).isEqualTo("idle");
    assertThat(send(1, 50, this::shifted).getState()).isEqualTo("drifting");
  }

  @Test
  void aClockThatIsBehindEvictsNoReferenceOfAFullSite() {
    minute = 1_000_000;
    for (int version = 1; version <= SiteDrift.MAX_SUBJECTS; version++) {
      send(version, 1, random::nextGaussian);
    }
    node.addRequest(version(999), false, 0).addNumber("x", 1);
    site.onReports(List.of(Report.newBuilder().addAllDriftSamples(node.take()).build()), 0);

    assertThat(site.state(version(1))).isPresent();
  }

  @Test
  void aClockThatIsBehindRevivesNoReplacedVersion() {
    minute = 1_000_000;
    send(1, 600, random::nextGaussian);
    minute += 20;
    send(2, 600, random::nextGaussian);
    minute -= 120;

    assertThat(status(1).getState()).isEqualTo("idle");
    assertThat(status(2).getState()).isEqualTo("steady");
  }

  @Test
  void aFormerOwnersCopyFromTheFutureUndoesNoLaterSamples() {
    send(1, 400, random::nextGaussian);
    minute = 1_000_000;
    send(1, 100, random::nextGaussian);
    SiteDrift former = new SiteDrift("s");
    former.adopt(site.state(version(1)).orElseThrow(), nowMillis());
    minute = 2;
    send(1, 200, this::shifted);

    assertThat(former.superseding(site.stamps(), nowMillis()).getStatesList()).isEmpty();
    site.adopt(former.state(version(1)).orElseThrow(), nowMillis());
    assertThat(status(1).getState()).isEqualTo("drifting");
  }

  @Test
  void letsANewOwnerTakeOverTheReferenceButNotUndoAReset() {
    send(1, 400, random::nextGaussian);
    send(1, 200, this::shifted);
    SiteDrift former = site;
    site = new SiteDrift("s");
    send(1, 600, this::shifted);
    former
        .superseding(site.stamps(), nowMillis())
        .getStatesList()
        .forEach(state -> site.adopt(state, nowMillis()));
    assertThat(status(1).getState()).isEqualTo("drifting");
    assertThat(former.superseding(site.stamps(), nowMillis()).getStatesList()).isEmpty();

    site.change(ReferenceChange.newBuilder().setModel("m").build(), false, minute * Minutes.MILLIS);
    site.adopt(former.state(version(1)).orElseThrow(), nowMillis());
    assertThat(send(1, 600, this::shifted).getState()).isEqualTo("steady");
  }

  @Test
  void mergesMomentsAsIfOneNodeHadSeenAllValues() {
    FeatureSums merged = new FeatureSums();
    for (List<Integer> values : List.of(List.of(1, 2), List.of(3, 4, 10))) {
      FeatureSums part = new FeatureSums();
      values.forEach(value -> part.addNumber("x", value));
      merged.add(part.toSummary());
    }
    FeatureMoments moments = merged.toSummary().getNumbers(0);
    assertThat(moments.getMean()).isCloseTo(4, within(1e-9));
    assertThat(moments.getDeviation()).isCloseTo(3.16228f, within(1e-4f));
    assertThat(moments.getSkewness()).isCloseTo(1.13842f, within(1e-4f));
    assertThat(moments.getKurtosis()).isCloseTo(2.788f, within(1e-4f));
  }

  @Test
  void keepsTheSamplesOfManyBusyModelsWithinTheBudgetAndOutOfMergedReports() {
    long bytes = 0;
    Set<DriftSubject> reported = new HashSet<>();
    for (int minutes = 0; minutes < 100; minutes++) {
      for (int model = 0; model < 20; model++) {
        FeatureSums sums = node.addRequest(version(model), false, 0);
        IntStream.range(0, 128).forEach(i -> sums.addNumber("x" + i, random.nextGaussian()));
      }
      Report report = Report.newBuilder().addAllDriftSamples(node.take()).build();
      bytes += report.getSerializedSize();
      if (minutes >= 80) {
        report.getDriftSamplesList().forEach(samples -> reported.add(samples.getSubject()));
      }
      assertThat(new ReportSum().add(report).toReport("s").getDriftSamplesList()).isEmpty();
    }
    assertThat(bytes).isLessThan(256_000 + 101 * 8_000);
    assertThat(reported).hasSize(20);
  }
}
