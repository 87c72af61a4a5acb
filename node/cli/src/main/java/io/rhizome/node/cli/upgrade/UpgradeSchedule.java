// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.node.policy.fleet.WaveSites;
import io.rhizome.store.release.Release;
import io.rhizome.text.ConfigException;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes the fields of an {@code Upgrade} that say where it begins, and at which time of day. */
final class UpgradeSchedule {
  /**
   * The schema's limit. A larger share stays a share, and is all but sure to have present sites.
   */
  private static final int MAX_NAMED_SITES = 64;

  private static final Pattern WINDOW =
      Pattern.compile("((?:[01]\\d|2[0-3]):[0-5]\\d)-((?:[01]\\d|2[0-3]):[0-5]\\d)");

  private UpgradeSchedule() {}

  /**
   * Replaces shares by the names of present sites, if any site is away or paused. Nodes cannot
   * choose so themselves, because they differ on who is present.
   */
  static ArrayNode amongPresentSites(ArrayNode waves, List<FleetNode> fleet) {
    Set<String> present =
        sitesOf(
            fleet.stream().filter(node -> node.present() && !node.labels().containsKey("paused")));
    if (present.equals(sitesOf(fleet.stream()))) {
      return waves;
    }
    List<Set<String>> chosen = WaveSites.of(Release.NAME, waves, () -> present).waves();
    ArrayNode named = waves.arrayNode();
    for (int i = 0; i < waves.size(); i++) {
      Set<String> sites = chosen.get(i);
      // If all sites of the first wave are away, it waits for them, and spares the later waves.
      if (!waves.get(i).has("share")
          || sites.size() > MAX_NAMED_SITES
          || (i == 0 && sites.isEmpty())) {
        named.add(waves.get(i));
      } else if (!sites.isEmpty()) {
        sites.forEach(named.addObject().putArray("sites")::add);
      }
    }
    return named;
  }

  private static Set<String> sitesOf(Stream<FleetNode> nodes) {
    return nodes
        .map(node -> node.labels().getOrDefault("site", ""))
        .filter(site -> !site.isEmpty())
        .collect(Collectors.toSet());
  }

  /** Reads the value of {@code --window}, which may span midnight. */
  static ObjectNode window(String text) {
    Matcher times = WINDOW.matcher(text);
    if (!times.matches() || times.group(1).equals(times.group(2))) {
      throw new ConfigException(
          "--window takes two different times in UTC, such as 22:00-04:00, not '%s'"
              .formatted(text));
    }
    Duration length =
        Duration.between(LocalTime.parse(times.group(1)), LocalTime.parse(times.group(2)));
    return Json.MAPPER
        .createObjectNode()
        .put("start", times.group(1))
        .put("duration", (length.isNegative() ? length.plusDays(1) : length).toMinutes() + "m");
  }
}
