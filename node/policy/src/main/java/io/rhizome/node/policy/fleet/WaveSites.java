// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Suppliers;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.FleetSummary;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.scheduler.Rendezvous;
import io.rhizome.store.release.Release;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Finds the sites of the waves of a rollout or an upgrade. All nodes find the same, because only
 * the sites that were enrolled before the document was written count. Later ones belong to the last
 * wave.
 *
 * <p>Example: of 200 ships, the shares 5 and 25 select 10 and 40 more. A hash of the model's and
 * the site's name gives the order, so a model's rollouts all begin at the same sites.
 *
 * @param waves the sites of each wave
 * @param selected the indices of the waves with a share or a pattern
 */
public record WaveSites(List<Set<String>> waves, Set<Integer> selected) {
  /**
   * Reads the waves of a {@code Rollout} or an {@code Upgrade}, also at a leaf that lacks far
   * nodes.
   */
  public static WaveSites of(Resource document, PolicySnapshot policy) {
    ResourceKey key = document.key();
    return of(
        key.kind().equals(Kind.UPGRADE.text()) ? Release.NAME : key.name(),
        CanonicalJson.read(document.body()).path("waves"),
        Suppliers.memoize(() -> SitePatterns.enrolledSites(policy, document.version())),
        FleetSummary.in(policy).waveEnds().getOrDefault(key.toString(), List.of()));
  }

  /** Reads {@code spec.waves}. Calls {@code enrolled} only for a share or a pattern. */
  public static WaveSites of(String model, JsonNode spec, Supplier<Set<String>> enrolled) {
    return of(model, spec, enrolled, List.of());
  }

  /**
   * Reads the waves from some of the sites.
   *
   * @param ends the {@link #ends} that all sites give; empty if {@code enrolled} has them all
   */
  static WaveSites of(
      String model, JsonNode spec, Supplier<Set<String>> enrolled, List<String> ends) {
    WaveSites found = new WaveSites(new ArrayList<>(), new TreeSet<>());
    // A site that a wave names is in no other.
    Set<String> named = new HashSet<>();
    spec.valueStream()
        .filter(wave -> !wave.has("share"))
        .forEach(wave -> named.addAll(entries(wave)));
    Set<String> taken = new HashSet<>();
    for (JsonNode wave : spec) {
      List<String> entries = entries(wave);
      Set<String> sites = new LinkedHashSet<>();
      if (!wave.has("share")) {
        entries.stream().filter(entry -> !entry.contains("*")).forEach(sites::add);
      }
      if (wave.has("share") || sites.size() < entries.size()) {
        found.selected.add(found.waves.size());
        Set<String> known = new HashSet<>(enrolled.get());
        ends.stream().filter(end -> !end.isEmpty()).forEach(known::add);
        List<String> matching = matching(model, entries, known);
        if (found.waves.size() < ends.size()) {
          matching = matching.subList(0, matching.indexOf(ends.get(found.waves.size())) + 1);
        }
        long wanted =
            (long)
                Math.ceil(
                    matching.size()
                        * (ends.isEmpty() ? wave.path("share").asInt(100) : 100)
                        / 100.0);
        matching.stream()
            .filter(site -> !taken.contains(site) && !named.contains(site))
            .limit(Math.max(1, wanted - matching.stream().filter(taken::contains).count()))
            .forEach(sites::add);
      }
      taken.addAll(sites);
      found.waves.add(sites);
    }
    return found;
  }

  /** Returns {@link FleetSummary#waveEnds} for the whole policy. */
  public static SortedMap<String, List<String>> findEnds(PolicySnapshot policy) {
    SortedMap<String, List<String>> ends = new TreeMap<>();
    for (Kind kind : List.of(Kind.ROLLOUT, Kind.UPGRADE)) {
      for (Resource document : policy.list(kind.text()).values()) {
        WaveSites waves = of(document, policy);
        if (!waves.selected.isEmpty()) {
          ends.put(document.key().toString(), waves.ends());
        }
      }
    }
    return ends;
  }

  /** Returns the last site of each wave that selects any, and an empty text for the others. */
  List<String> ends() {
    return IntStream.range(0, waves.size())
        .mapToObj(wave ->
            selected.contains(wave) ? waves.get(wave).stream().reduce("", (one, next) -> next) : "")
        .toList();
  }

  private static List<String> entries(JsonNode wave) {
    return wave.path("sites").valueStream().map(JsonNode::asText).toList();
  }

  private static List<String> matching(String model, List<String> entries, Set<String> enrolled) {
    List<Pattern> patterns = entries.stream().map(Glob::compile).toList();
    return enrolled.stream()
        .filter(site ->
            patterns.isEmpty()
                || patterns.stream().anyMatch(pattern -> pattern.matcher(site).matches()))
        .sorted(
            Comparator.comparingLong((String site) -> Rendezvous.key(model + "/" + site))
                .thenComparing(Comparator.naturalOrder()))
        .toList();
  }
}
