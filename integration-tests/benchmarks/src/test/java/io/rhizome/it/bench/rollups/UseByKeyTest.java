// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.rollups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.KeyReports;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.KeyReport;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportQuery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class UseByKeyTest {
  private static final Duration ARRIVAL = Duration.ofSeconds(30);
  private static final App CHAT = new App("acme", "chat", "aaaaaaaaaaaaaaaa");
  private static final App SEARCH = new App("acme", "search", "bbbbbbbbbbbbbbbb");
  private static final App SHOP = new App("shop", "shop", "cccccccccccccccc");

  private final RollupSimulation mesh = new RollupSimulation(1);
  private final Map<String, Long> sentByKey = new TreeMap<>();
  private final Map<String, Long> sentByTenant = new TreeMap<>();

  UseByKeyTest() {
    mesh.addNodes("paris", "eu", 3);
    mesh.addNodes("rome", "eu", 2);
    mesh.addNodes("ship", "eu", 2);
    mesh.setPriced("ship");
  }

  private void send(OpenMinute minute, App app, String model, long nanos) {
    minute.add(new OpenMinute.Ended(app, model, "", nanos, 7, 3, nanos / 2));
    sentByKey.merge(app.name(), 1L, Long::sum);
    sentByTenant.merge(app.tenant(), 1L, Long::sum);
  }

  /** Ends the load, and lets all reports arrive. */
  private void settle() {
    mesh.setLoad((node, minute) -> {});
    mesh.run(Duration.ofMinutes(8));
  }

  private static ReportQuery.Builder byKey() {
    return ReportQuery.newBuilder().setFromMillis(RollupSimulation.START_MILLIS).setByKey(true);
  }

  private Report read(String at, ReportQuery.Builder query) {
    return mesh.read(at, query.build()).getTotal();
  }

  private static Map<String, Long> succeeded(Report report, Function<KeyReport, String> by) {
    return report.getKeysList().stream()
        .collect(
            Collectors.toMap(
                by, key -> ReportSum.sumOf(key.getModelsList()).getSucceeded(), Long::sum));
  }

  @Test
  void countsEachRequestOnceThroughACutAndARestart() {
    mesh.setLoad((node, minute) -> {
      send(minute, CHAT, "talk", 2_000_000_000L);
      send(minute, CHAT, "minilm", 5_000_000);
      send(minute, SEARCH, "minilm", 5_000_000);
      send(minute, SHOP, "minilm", 5_000_000);
      minute.add(new OpenMinute.Ended(SHOP, "talk", "overloaded", 1_000));
    });
    mesh.run(ARRIVAL.plusMinutes(2));
    mesh.setCut("ship", true);
    mesh.kill("paris-1");
    mesh.run(Duration.ofMinutes(5));
    mesh.restart("paris-1");
    mesh.setCut("ship", false);
    settle();

    Report all = read("rome-1", byKey());
    assertThat(succeeded(all, KeyReport::getName)).isEqualTo(sentByKey);
    assertThat(all.getModelsList()).isEmpty();
    assertThat(read("rome-1", byKey().setByKey(false)).getKeysList()).isEmpty();
    ModelReport talk =
        read("rome-1", byKey().setTenant("acme").setModel("talk")).getKeys(0).getModels(0);
    assertThat(talk.getLatency().getP50Micros()).isCloseTo(2_000_000L, withinPercentage(5));
    assertThat(talk.getFirstToken().getP99Micros()).isCloseTo(1_000_000L, withinPercentage(5));
    assertThat(talk.getInputTokens()).isEqualTo(7 * talk.getSucceeded());
    assertThat(talk.getOutputTokens()).isEqualTo(3 * talk.getSucceeded());
    assertThat(read("rome-1", byKey().setTenant("shop")).getKeysList())
        .singleElement()
        .extracting(key -> ReportSum.sumOf(key.getModelsList()).getFailedMap())
        .isEqualTo(Map.of("overloaded", talk.getSucceeded()));
  }

  @Test
  void aShipWithManyKeysKeepsItsBudgetAndTheSumsOfItsTenants() {
    Random random = new Random(1);
    mesh.setLoad((node, minute) -> {
      for (int i = 0; i < 600 && node.site().equals("ship"); i++) {
        int key = random.nextInt(40);
        App app = new App("tenant-" + key % 3, "key-" + key, "%016d".formatted(key));
        send(minute, app, "model-" + i % 2, (long) (5e6 * Math.exp(random.nextGaussian() / 4)));
      }
    });
    mesh.run(ARRIVAL.plusMinutes(3));
    long before = mesh.bytesAcross("ship");
    mesh.run(Duration.ofMinutes(30));
    double bytesPerSecond = (mesh.bytesAcross("ship") - before) / 1_800.0;
    settle();

    System.out.printf("a busy ship with 40 keys: %.0f bytes/s%n", bytesPerSecond);
    assertThat(bytesPerSecond).isLessThan(90);
    assertThat(succeeded(read("ship-1", byKey().setSite("ship")), KeyReport::getName))
        .isEqualTo(sentByKey);
    Report ashore = read("paris-1", byKey());
    assertThat(succeeded(ashore, KeyReport::getTenant)).isEqualTo(sentByTenant);
    assertThat(succeeded(ashore, KeyReport::getName)).containsKey(ReportSum.OTHER_MODELS);
  }

  @Test
  void anyNumberOfKeysAndTenantsIsBoundedAndLosesNoRequest() {
    OpenMinute minute = new OpenMinute();
    for (int i = 0; i < 10_000; i++) {
      send(minute, new App("tenant-" + i, "key-" + i, "id" + i), "m", 1_000_000);
    }
    Report.Builder report = minute.take(peer -> "");

    assertThat(report.getKeysCount()).isEqualTo(256 + 64 + 1);
    for (int bytes : List.of(KeyReports.MINUTE_BYTES, KeyReports.METERED_MINUTE_BYTES)) {
      Report fitted = KeyReports.fit(report, bytes).build();
      assertThat(fitted.getKeysList().stream().mapToInt(KeyReport::getSerializedSize).sum())
          .isBetween(bytes / 2, bytes);
      assertThat(succeeded(fitted, key -> "")).isEqualTo(Map.of("", 10_000L));
    }
  }

  @Test
  void requestsThatTheLastReleaseCountedShowAsUnknown() {
    OpenMinute minute = new OpenMinute();
    send(minute, CHAT, "m", 1_000_000);
    send(minute, SHOP, "m", 1_000_000);
    Report old = minute.take(peer -> "").clearKeys().build();
    send(minute, CHAT, "m", 1_000_000);
    send(minute, App.BENCH, "m", 1_000_000);
    Report mixed =
        new ReportSum().add(old).add(minute.take(peer -> "").build()).toReport("").build();

    assertThat(succeeded(KeyReports.select(old, "", ""), KeyReport::getName))
        .isEqualTo(Map.of("(unknown)", 2L));
    assertThat(succeeded(KeyReports.select(mixed, "", ""), KeyReport::getName))
        .isEqualTo(Map.of("(unknown)", 2L, "chat", 1L, "(bench)", 1L));
    assertThat(ReportSum.allModels(mixed).getSucceeded()).isEqualTo(3);
  }
}
