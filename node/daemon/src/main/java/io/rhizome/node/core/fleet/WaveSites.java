// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.text.Glob;
import io.rhizome.scheduler.Rendezvous;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Finds the sites of the waves of a rollout or an upgrade. All nodes find the same, because only
 * the sites that were admitted before the document was written count. Later ones belong to the last
 * wave.
 *
 * <p>Example: of 200 ships, the shares 5 and 25 select 10 and 40 more. A hash of the model's and
 * the site's name gives the order, so a model's rollouts all begin at the same sites.
 *
 * @param waves the sites of each wave
 * @param selected the indices of the waves with a share or a pattern
 */
public record WaveSites(List<Set<String>> waves, Set<Integer> selected) {
  /** Reads {@code spec.waves}. Calls {@code admitted} only for a share or a pattern. */
  public static WaveSites of(String model, JsonNode spec, Supplier<Set<String>> admitted) {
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
        List<String> matching = matching(model, entries, admitted.get());
        long wanted = (long) Math.ceil(matching.size() * wave.path("share").asInt(100) / 100.0);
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

  private static List<String> entries(JsonNode wave) {
    return wave.path("sites").valueStream().map(JsonNode::asText).toList();
  }

  private static List<String> matching(String model, List<String> entries, Set<String> admitted) {
    List<Pattern> patterns = entries.stream().map(Glob::compile).toList();
    return admitted.stream()
        .filter(
            site ->
                patterns.isEmpty()
                    || patterns.stream().anyMatch(pattern -> pattern.matcher(site).matches()))
        .sorted(
            Comparator.comparingLong((String site) -> Rendezvous.key(model + "/" + site))
                .thenComparing(Comparator.naturalOrder()))
        .toList();
  }
}
