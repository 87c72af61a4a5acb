// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The problems of the mesh as one node lists them, and as {@code rhizome status} prints them.
 *
 * @param missing the parts of the mesh whose problems the node does not know
 */
record ListedProblems(List<Entry> problems, List<String> missing) {
  /** A command is in backticks, or it ends the remedy after a colon. */
  private static final Pattern COMMAND = Pattern.compile("(?:`|: )rhizome ([^`]+)");

  record Entry(String kind, String severity, String subject, String summary, String remedy) {
    boolean names(Collection<String> words) {
      return words.stream().anyMatch(word -> subject.contains(word) || summary.contains(word));
    }

    /** The arguments of each command in the remedy. */
    List<String> commands() {
      return COMMAND.matcher(remedy).results().map(match -> match.group(1)).toList();
    }

    @Override
    public String toString() {
      return kind + " " + subject + " (" + summary + ")";
    }
  }

  /** Returns empty if the node does not answer. */
  static Optional<ListedProblems> at(Mesh mesh, MeshNode node) {
    return mesh.admin(node, "problems").map(ListedProblems::parse);
  }

  /** Returns the problems of one site, which the node asks even across a metered link. */
  static Optional<ListedProblems> ofSite(Mesh mesh, MeshNode node, String site) {
    return mesh.admin(node, "problems?site=" + site).map(ListedProblems::parse);
  }

  private static ListedProblems parse(JsonNode answer) {
    List<Entry> problems = new ArrayList<>();
    for (JsonNode problem : answer.path("problems")) {
      problems.add(
          new Entry(
              problem.path("kind").asText(),
              problem.path("severity").asText(),
              problem.path("subject").asText(),
              problem.path("summary").asText(),
              problem.path("remedy").asText()));
    }
    List<String> missing = new ArrayList<>();
    answer.path("missing").forEach(part -> missing.add(part.asText()));
    return new ListedProblems(problems, missing);
  }

  Optional<Entry> find(String kind, String subject) {
    return problems.stream()
        .filter(problem -> problem.kind().equals(kind) && problem.subject().equals(subject))
        .findFirst();
  }
}
