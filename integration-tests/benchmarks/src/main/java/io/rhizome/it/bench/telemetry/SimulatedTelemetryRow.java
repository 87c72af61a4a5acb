// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.rollups.RollupExperiments;
import io.rhizome.it.bench.rollups.RollupExperiments.RollupTraffic;
import java.util.List;
import java.util.stream.LongStream;

/** The accuracy and traffic of roll-ups, and the detection of drift, in virtual time. */
final class SimulatedTelemetryRow implements TelemetryRow {
  @Override
  public String name() {
    return "simulated";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    p99_err: the worst of three regions of ten sites. bytes_per_s: the IP bytes of reports for
    each of %d busy nodes, ten at a site. site_growth: the bytes across a site's border with 80
    nodes / with 8, at the same load. Drift: %d seeds of a site of three nodes with 1 to 60
    requests a minute, and eight features. drift_requests: the most from the shift of one feature
    by one standard deviation to the problem, plus those of the two minutes until its alert.
    false_alerts: in 100,000 requests for each seed.
    """
        .formatted(10 * scale.of(100, 25), scale.of(20, 4))
        .lines()
        .toList();
  }

  @Override
  public Readings run(TelemetrySites unused, Scale scale) {
    long seed = scale.seed();
    RollupTraffic large = RollupExperiments.traffic(seed, scale.of(100, 25), 10, 2);
    long[] seeds = LongStream.range(seed, seed + scale.of(20, 4)).toArray();
    return new Readings()
        .with(
            "p99_err",
            LongStream.range(seed, seed + 3)
                .mapToDouble(each -> RollupExperiments.p99Error(each, 10, 4))
                .max()
                .orElseThrow())
        .with("bytes_per_s", large.perNode())
        .with(
            "site_growth",
            RollupExperiments.traffic(seed, 5, 80, 2).acrossSite()
                / RollupExperiments.traffic(seed, 5, 8, 2).acrossSite())
        .with(
            "drift_requests",
            LongStream.of(seeds).mapToDouble(DriftSimulation::requestsToAlert).max().orElseThrow())
        .with(
            "false_alerts",
            LongStream.of(seeds)
                .mapToDouble(each -> DriftSimulation.falseAlerts(each, 100_000))
                .sum());
  }
}
