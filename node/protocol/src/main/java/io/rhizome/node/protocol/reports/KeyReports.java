// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

import io.rhizome.v1.KeyReport;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import java.util.List;
import java.util.stream.Stream;

/** Selects and bounds the keys of reports. */
public final class KeyReports {
  /** Bounds the keys of one minute in a history. It has room for about 150 keys. */
  public static final int MINUTE_BYTES = 16 << 10;

  /** Bounds the keys of a minute that crosses a metered link, to 20 bytes a second. */
  public static final int METERED_MINUTE_BYTES = 1_200;

  private KeyReports() {}

  /** Sums the least busy keys of a report until they fit, and returns the report. */
  public static Report.Builder fit(Report.Builder report, int maxBytes) {
    List<KeyReport> keys = KeySums.fit(List.copyOf(report.getKeysList()), maxBytes);
    return report.clearKeys().addAllKeys(keys);
  }

  /**
   * Returns a report that has keys in place of models, links and problems. Requests that only its
   * models contain become those of {@link App#UNKNOWN}.
   *
   * @param tenant leaves out the keys that are known to be of other tenants; empty for all
   * @param model leaves out other models; empty for all
   */
  public static Report select(Report report, String tenant, String model) {
    Report.Builder selected =
        report.toBuilder()
            .clearKeys()
            .clearModels()
            .clearLinks()
            .clearProblems()
            .clearEndedProblems()
            .clearDriftScores();
    Stream.concat(report.getKeysList().stream(), unattributed(report))
        .filter(key -> tenant.isEmpty() || mayBeOf(key, tenant))
        .map(key -> model.isEmpty() ? key : only(model, key))
        .filter(key -> key.getModelsCount() > 0)
        .forEach(selected::addKeys);
    return selected.build();
  }

  private static boolean mayBeOf(KeyReport key, String tenant) {
    return List.of(tenant, App.OTHER_TENANTS.tenant(), App.UNKNOWN.tenant())
        .contains(key.getTenant());
  }

  /** A sum of models may contain the wanted one, so it stays. */
  private static KeyReport only(String model, KeyReport key) {
    List<String> wanted = List.of(model, ReportSum.OTHER_MODELS);
    return key.toBuilder()
        .clearModels()
        .addAllModels(
            key.getModelsList().stream().filter(each -> wanted.contains(each.getModel())).toList())
        .build();
  }

  private static Stream<KeyReport> unattributed(Report report) {
    KeyReport.Builder unknown = KeySums.named(App.UNKNOWN);
    List<ModelReport> attributed =
        report.getKeysList().stream()
            .filter(key -> !(key.getId().isEmpty() && key.getName().equals(App.BENCH.name())))
            .flatMap(key -> key.getModelsList().stream())
            .toList();
    if (attributed.isEmpty()) {
      return Stream.of(unknown.addAllModels(report.getModelsList()).build());
    }
    ModelSum rest = new ModelSum();
    report.getModelsList().forEach(rest::addCounts);
    attributed.forEach(rest::subtractCounts);
    return rest.requests() == 0
        ? Stream.empty()
        : Stream.of(unknown.addModels(rest.toReport(ReportSum.OTHER_MODELS)).build());
  }
}
