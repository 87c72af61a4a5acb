// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A release that fails on the first node.
 *
 * @param fault the line that its launcher runs first
 * @param cause words that the problem must have
 */
record BadReleaseRow(String name, String summary, String fault, String trial, String cause)
    implements UpkeepRow {
  static final BadReleaseRow EXITS =
      new BadReleaseRow("exits", "exits at once", "exit 1", "10s", "exited");
  static final BadReleaseRow HANGS =
      new BadReleaseRow("hangs", "hangs at its start", "exec sleep 3600", "10s", "did not serve");
  static final BadReleaseRow PEERLESS =
      new BadReleaseRow(
          "peerless",
          "serves, but in a network of its own",
          "[ -n \"${ALONE:-}\" ] || ALONE=1 exec unshare -n sh -c 'ip link set lo up && exec \"$@\"' sh \"$0\" \"$@\"",
          "30s",
          "reached no peer");

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "A release that %s, with a trial of %s. touched: the nodes of later waves that"
            .formatted(summary, trial),
        "have fetched or tried it. unexplained: 1 unless a problem at the head office names the cause.");
  }

  @Override
  public Readings run(SmallFleet fleet, Scale scale) throws IOException, InterruptedException {
    Path archive = fleet.releases().pack(fleet.releases().nextThatRuns(fault), ".tar");
    Map<WanNode, Set<String>> later = new LinkedHashMap<>();
    fleet.mesh().nodes().stream()
        .filter(node -> !node.equals(fleet.ship()))
        .forEach(node -> later.put(node, SmallFleet.releaseFiles(node)));
    try (Users users = new Users(fleet, this)) {
      fleet.upgrade(archive, trial);
      double seconds =
          ThreeSites.secondsUntil(
              SmallFleet.ROW_LIMIT, () -> fleet.status().path("phase").asText().equals("FAILED"));
      if (Double.isNaN(seconds)) {
        throw new IllegalStateException("the upgrade has not stopped: " + fleet.status());
      }
      double explained =
          ThreeSites.secondsUntil(
              Duration.ofMinutes(1),
              () -> {
                String problems =
                    fleet.office().get(0).tryToOperateInProcess("status", "--json").out();
                return problems.contains("upgrade-failed") && problems.contains(cause);
              });
      Readings readings = users.finish();
      JsonNode status = fleet.status();
      long touched =
          later.entrySet().stream()
              .filter(node ->
                  !SmallFleet.stageOf(node.getKey(), status).equals("WAITING")
                      || !node.getValue().containsAll(SmallFleet.releaseFiles(node.getKey())))
              .count();
      return readings
          .with("stopped_s", seconds)
          .with("touched", (double) touched)
          .with("unexplained", Double.isNaN(explained) ? 1 : 0);
    }
  }
}
