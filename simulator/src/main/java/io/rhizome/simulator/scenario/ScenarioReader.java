// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import io.rhizome.text.InputException;
import io.rhizome.text.YamlDocument;
import io.rhizome.text.YamlRecords;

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
    switch (kind) {
      case "gossip" -> {
        Scenario scenario = YamlRecords.bind(yaml, ScenarioTypes.MAPPER, Scenario.class);
        check(yaml, scenario);
        return scenario;
      }
      case "routing" -> {
        return YamlRecords.bind(yaml, ScenarioTypes.MAPPER, RoutingScenario.class);
      }
      case "mesh" -> {
        return YamlRecords.bind(yaml, ScenarioTypes.MAPPER, MeshScenario.class);
      }
      default ->
          throw yaml.refuse(
              "/kind", "kind: unknown kind '%s'; write mesh, routing or gossip".formatted(kind));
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
      for (HostSelector hosts : step.hosts()) {
        if (hosts.highest() >= scenario.nodes()) {
          throw yaml.refuse(
              at,
              "timeline[%d]: there is no host %s; of %d nodes the last is %s"
                  .formatted(
                      i,
                      scenario.host(hosts.highest()),
                      scenario.nodes(),
                      scenario.host(scenario.nodes() - 1)));
        }
      }
    }
  }
}
