// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.YamlDocument;
import io.rhizome.text.YamlRecords;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Parses and validates scenario files. */
public final class ScenarioReader {
  private ScenarioReader() {}

  /**
   * Reads a scenario.
   *
   * @param file the file name, for error messages
   * @param text the file's content
   * @throws InputException naming the line, the field and the remedy
   */
  public static AnyScenario read(String file, String text) {
    return read(YamlDocument.parse(file, text));
  }

  /** Reads a scenario from a parsed file, whose tree the caller may have changed. */
  public static AnyScenario read(YamlDocument yaml) {
    if (yaml.root().isEmpty()) {
      throw yaml.refuse("", "the file is empty; it needs nodes and duration, or kind: routing");
    }
    if (yaml.root().path("name").asText().chars().anyMatch(Character::isISOControl)) {
      throw yaml.refuse(
          "/name", "name: contains a line break or another control character; remove it");
    }
    String kind = yaml.root().path("kind").asText("gossip");
    return switch (kind) {
      case "gossip" -> {
        Scenario scenario = YamlRecords.bind(yaml, ScenarioTypes.MAPPER, Scenario.class);
        check(yaml, scenario);
        yield scenario;
      }
      case "routing" -> YamlRecords.bind(yaml, ScenarioTypes.MAPPER, RoutingScenario.class);
      case "mesh" -> {
        MeshScenario scenario = YamlRecords.bind(yaml, ScenarioTypes.MAPPER, MeshScenario.class);
        requireDistinctLinks(yaml, scenario.graph());
        yield scenario;
      }
      default ->
          throw yaml.refuse(
              "/kind", "kind: unknown kind '%s'; write mesh, routing or gossip".formatted(kind));
    };
  }

  private static void requireDistinctLinks(YamlDocument yaml, @Nullable GraphSetup graph) {
    List<GraphSetup.LinkSetup> links = graph == null ? List.of() : graph.links();
    Map<Set<String>, Integer> known = new LinkedHashMap<>();
    for (int i = 0; i < links.size(); i++) {
      List<String> ends = links.get(i).between();
      Integer earlier = known.put(new TreeSet<>(ends), i);
      if (earlier != null) {
        throw yaml.refuse(
            "/graph/links/" + i,
            "graph.links[%d]: the link between %s and %s appears twice, first as graph.links[%d]; a link carries both directions, so remove one"
                .formatted(i, Excerpt.of(ends.get(0)), Excerpt.of(ends.get(1)), earlier));
      }
    }
  }

  /** Rejects steps that start after the scenario ends or name unknown hosts. */
  private static void check(YamlDocument yaml, Scenario scenario) {
    for (int i = 0; i < scenario.timeline().size(); i++) {
      ScenarioStep step = scenario.timeline().get(i);
      String at = "/timeline/" + i;
      if (step.at().compareTo(scenario.duration()) > 0) {
        throw yaml.refuse(
            at + "/at",
            "timeline[%d].at: the scenario ends before this step; raise duration, or lower at"
                .formatted(i));
      }
      step.hosts().forEach(hosts -> requireHosts(yaml, scenario, at, hosts));
    }
    Scenario.Network network = scenario.network();
    requireHosts(yaml, scenario, "/network/dialOutOnly", network.dialOutOnly());
    requireHosts(yaml, scenario, "/network/udpBlocked", network.udpBlocked());
    if (network.slowLinks() != null) {
      requireHosts(yaml, scenario, "/network/slowLinks/hosts", network.slowLinks().hosts());
    }
  }

  private static void requireHosts(
      YamlDocument yaml, Scenario scenario, String pointer, @Nullable HostSelector hosts) {
    if (hosts != null && hosts.highest() >= scenario.nodes()) {
      throw yaml.refuse(
          pointer,
          "%s: there is no host %s; of %d nodes the last is %s"
              .formatted(
                  YamlDocument.dotted(pointer),
                  scenario.host(hosts.highest()),
                  scenario.nodes(),
                  scenario.host(scenario.nodes() - 1)));
    }
  }
}
