// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.RequestResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs gossip, the path table and dispatch on random graphs with random faults and residency, and
 * judges each request by the graph. {@code -Drhizome.graphs=N} sets the number of graphs, and
 * {@code -Drhizome.graphs.from=SEED} the first.
 */
@Tag("slow")
class RandomGraphsTest {
  /** All faults have begun, and those that end have ended, after 20 s. */
  private static final long SETTLED_NANOS = Duration.ofSeconds(60).toNanos();

  private static final String SCENARIO =
      """
      kind: mesh
      duration: 70s
      workload: {rate: 1, warmUp: 0s}
      graph: {links: %s}
      sites: %s
      models: [{name: m, holders: s0}]
      timeline: %s
      policy: |
        {kind: Route, name: eu, spec: {models: m, residencyZones: [eu]}}
      """;

  @Test
  void aRequestFindsAPermittedWayIfThereIsOneAndNeverTakesAnother() throws IOException {
    int first = Integer.getInteger("rhizome.graphs.from", 1);
    List<String> failures = new ArrayList<>();
    for (int seed = first; seed < first + Integer.getInteger("rhizome.graphs", 40); seed++) {
      Trial trial = new Trial(new SplittableRandom(seed));
      List<String> faults =
          MeshRun.run(MeshFiles.load("random", trial.yaml(), note -> {}), seed).requests().stream()
              .map(trial::faultOf)
              .flatMap(Optional::stream)
              .toList();
      if (!faults.isEmpty()) {
        failures.add(
            "seed %d, %d requests, first: %s%n%s"
                .formatted(seed, faults.size(), faults.get(0), trial.yaml()));
      }
    }
    assertThat(failures).as("replay with rhizome sim run FILE --seeds SEED").isEmpty();
  }

  /** A connected graph of up to nine sites, so that no way has more than eight links. */
  private static final class Trial {
    private final List<String> sites = new ArrayList<>(List.of("s0"));
    private final Map<Set<String>, String> links = new LinkedHashMap<>();
    private final List<String> timeline = new ArrayList<>();
    private final Set<String> abroad = new TreeSet<>();
    private final Set<String> down = new TreeSet<>();
    private final List<Set<String>> cut = new ArrayList<>();
    private final SplittableRandom random;

    Trial(SplittableRandom random) {
      this.random = random;
      for (int left = random.nextInt(2, 9); left > 0; left--) {
        String site = "s" + sites.size();
        addLink(site, random.nextBoolean() ? sites.get(sites.size() - 1) : any(sites));
        sites.add(site);
        if (random.nextInt(7) == 0) {
          abroad.add(site);
        }
      }
      for (int left = random.nextInt(2 * sites.size()); left > 0; left--) {
        addLink(any(sites), any(sites));
      }
      for (int left = random.nextInt(4); left > 0; left--) {
        addFault();
      }
    }

    private <T> T any(List<T> items) {
      return items.get(random.nextInt(items.size()));
    }

    private void addLink(String one, String other) {
      if (!one.equals(other)) {
        Set<String> ends = new TreeSet<>(List.of(one, other));
        links.put(ends, "{between: %s, rtt: %dms}".formatted(ends, 1 << random.nextInt(9)));
      }
    }

    private void addFault() {
      Set<String> link = any(List.copyOf(links.keySet()));
      String site = any(sites);
      String lasts = ", lasts: %ds".formatted(random.nextInt(1, 16));
      String action =
          switch (random.nextInt(7)) {
            case 0 -> {
              cut.add(link);
              yield "cut: " + link;
            }
            case 1 -> {
              down.add(site);
              yield "crash: " + site;
            }
            case 2 -> "cut: " + link + lasts;
            case 3 -> "crash: " + site + lasts;
            case 4 -> "isolate: " + site + lasts;
            case 5 -> "loss: {share: 30%, sites: " + site + "}" + lasts;
            default -> "delay: {by: 400ms, from: " + site + "}" + lasts;
          };
      timeline.add("{at: %dms, %s}".formatted(random.nextInt(5_000), action));
    }

    String yaml() {
      return SCENARIO.formatted(
              links.values(),
              abroad.stream().map("{name: %s, users: 0}"::formatted).toList(),
              timeline)
          + sites.stream()
              .map(site ->
                  "  ---\n  {kind: Site, name: %s, spec: {tier: edge, region: r, residencyZone: %s}}\n"
                      .formatted(site, abroad.contains(site) ? "us" : "eu"))
              .collect(Collectors.joining());
    }

    Optional<String> faultOf(RequestResult request) {
      if (request.arrivedNanos() >= SETTLED_NANOS
          && request.isAnswered() != reachesHolder(request.entrySite(), new TreeSet<>())) {
        return Optional.of("the graph implies another end than that of " + request);
      }
      if (!request.isAnswered() || request.hops() == 0) {
        return Optional.empty();
      }
      List<String> way = new ArrayList<>(request.relays());
      way.add(0, request.entrySite());
      way.add(request.site());
      boolean permitted =
          Set.copyOf(way).size() == way.size()
              && Collections.disjoint(way, abroad)
              && IntStream.range(1, way.size())
                  .allMatch(i -> links.containsKey(Set.of(way.get(i - 1), way.get(i))));
      return permitted ? Optional.empty() : Optional.of("a request took the way " + way);
    }

    private boolean reachesHolder(String site, Set<String> seen) {
      if (down.contains(site) || abroad.contains(site) || !seen.add(site)) {
        return false;
      }
      return site.equals("s0")
          || links.keySet().stream()
              .filter(link -> link.contains(site) && !cut.contains(link))
              .flatMap(Set::stream)
              .anyMatch(next -> reachesHolder(next, seen));
    }
  }
}
