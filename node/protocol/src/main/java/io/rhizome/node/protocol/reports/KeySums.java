// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

import io.rhizome.v1.KeyReport;
import io.rhizome.v1.ModelReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sums requests by app and model. Beyond a limit, the least busy apps are summed by tenant, and the
 * least busy of those sums together, so no request is ever dropped. Not thread-safe.
 */
final class KeySums {
  private static final int MAX_MODELS_OF_A_KEY = 8;

  /** Bounds the memory of a minute: each pair of app and model has histograms of a few kB. */
  private static final int MAX_COUNTED_PAIRS = 2_048;

  private static final Comparator<Map.Entry<App, Map<String, ModelSum>>> BUSIEST_FIRST =
      Comparator.<Map.Entry<App, Map<String, ModelSum>>>comparingLong(
              app -> -app.getValue().values().stream().mapToLong(ModelSum::requests).sum())
          .thenComparing(app -> app.getKey().tenant())
          .thenComparing(app -> app.getKey().name())
          .thenComparing(app -> app.getKey().id());

  private final Map<App, Map<String, ModelSum>> apps = new HashMap<>();
  private int pairs;

  /** Returns the sums to which a request is added. */
  ModelSum of(App app, String model) {
    Map<String, ModelSum> models = apps.get(app);
    ModelSum known = models == null ? null : models.get(model);
    if (known != null) {
      return known;
    }
    if (pairs < MAX_COUNTED_PAIRS) {
      return sumOf(app, model);
    }
    App ofTenant = pairs < 2 * MAX_COUNTED_PAIRS ? App.othersOf(app.tenant()) : App.OTHER_TENANTS;
    return sumOf(models == null ? ofTenant : app, ReportSum.OTHER_MODELS);
  }

  private ModelSum sumOf(App app, String model) {
    return apps.computeIfAbsent(app, first -> new TreeMap<>())
        .computeIfAbsent(
            model,
            first -> {
              pairs++;
              return new ModelSum();
            });
  }

  void add(KeyReport key) {
    App app = new App(key.getTenant(), key.getName(), key.getId());
    key.getModelsList().forEach(model -> sumOf(app, model.getModel()).add(model));
  }

  void clear() {
    apps.clear();
    pairs = 0;
  }

  /** Returns the busiest keys, and sums for the other keys of a quarter as many tenants. */
  List<KeyReport> toReports(int maxKeys) {
    return toReports(maxKeys, Math.max(1, maxKeys / 4), MAX_MODELS_OF_A_KEY);
  }

  /**
   * Returns the same requests in at most that many bytes, or else as a single sum. The models of
   * each key are summed first, and then the least busy keys.
   */
  static List<KeyReport> fit(List<KeyReport> keys, int maxBytes) {
    if (bytesOf(keys) <= maxBytes) {
      return keys;
    }
    KeySums sums = new KeySums();
    keys.forEach(sums::add);
    List<KeyReport> fitted = keys;
    for (int limit = keys.size(); limit >= 0 && bytesOf(fitted) > maxBytes; ) {
      fitted = sums.toReports(limit, limit, 0);
      limit -= 1 + limit / 8;
    }
    return fitted;
  }

  private static long bytesOf(List<KeyReport> keys) {
    return keys.stream().mapToLong(KeyReport::getSerializedSize).sum();
  }

  private List<KeyReport> toReports(int maxKeys, int maxTenants, int maxModels) {
    Map<App, Map<String, ModelSum>> kept = new LinkedHashMap<>();
    KeySums byTenant = new KeySums();
    for (Map.Entry<App, Map<String, ModelSum>> app : busiestFirst()) {
      if (kept.size() < maxKeys && !app.getKey().isSum()) {
        kept.put(app.getKey(), app.getValue());
      } else {
        byTenant.add(App.othersOf(app.getKey().tenant()), app.getValue());
      }
    }
    int room = kept.size() + maxTenants;
    KeySums rest = new KeySums();
    for (Map.Entry<App, Map<String, ModelSum>> tenant : byTenant.busiestFirst()) {
      if (kept.size() < room && !tenant.getKey().equals(App.OTHER_TENANTS)) {
        kept.put(tenant.getKey(), tenant.getValue());
      } else {
        rest.add(App.OTHER_TENANTS, tenant.getValue());
      }
    }
    kept.putAll(rest.apps);
    List<KeyReport> reports = new ArrayList<>();
    kept.forEach((app, models) -> reports.add(toReport(app, models, maxModels)));
    return reports;
  }

  private void add(App app, Map<String, ModelSum> models) {
    models.forEach((model, sum) -> sumOf(app, model).add(sum.toReport(model)));
  }

  private List<Map.Entry<App, Map<String, ModelSum>>> busiestFirst() {
    return apps.entrySet().stream().sorted(BUSIEST_FIRST).toList();
  }

  private static KeyReport toReport(App app, Map<String, ModelSum> models, int maxModels) {
    KeyReport.Builder key = named(app);
    // The only model of a key costs no more than a sum would.
    for (ModelReport model : ModelSum.busiest(models, models.size() == 1 ? 1 : maxModels)) {
      ModelReport.Builder coarse = model.toBuilder();
      if (model.hasLatency()) {
        coarse.setLatency(Latencies.coarse(model.getLatency()));
      }
      if (model.hasFirstToken()) {
        coarse.setFirstToken(Latencies.coarse(model.getFirstToken()));
      }
      key.addModels(coarse);
    }
    return key.build();
  }

  static KeyReport.Builder named(App app) {
    return KeyReport.newBuilder().setTenant(app.tenant()).setName(app.name()).setId(app.id());
  }
}
