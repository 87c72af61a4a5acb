// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.text.Names;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.ProblemInfo;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Filters, groups and pages the problems of the mesh. */
final class ProblemPage {
  /** More problems of one kind than this most likely have one cause, and become one entry. */
  private static final int MAX_UNGROUPED = 5;

  private static final int MAX_NAMES = 3;

  private ProblemPage() {}

  /** Selects from a complete list that has the most severe problems first. */
  static ListProblemsResponse of(ListProblemsResponse all, ListProblemsRequest request) {
    List<ProblemInfo> problems =
        all.getProblemsList().stream()
            .filter(problem ->
                request.getKind().isEmpty() || problem.getKind().equals(request.getKind()))
            .filter(problem ->
                request.getSite().isEmpty()
                    || problem.getSite().isEmpty()
                    || problem.getSite().equals(request.getSite()))
            .toList();
    List<ProblemInfo> entries =
        request.getSummary() && request.getKind().isEmpty() ? group(problems) : problems;
    ListProblemsResponse.Builder page =
        ListProblemsResponse.newBuilder()
            .addAllMissing(
                request.getSummary() ? shorten(all.getMissingList()) : all.getMissingList());
    entries.stream()
        .skip(Integer.toUnsignedLong(request.getOffset()))
        .limit(
            request.getLimit() == 0 ? entries.size() : Integer.toUnsignedLong(request.getLimit()))
        .forEach(page::addProblems);
    return (request.getLimit() == 0 ? page : page.setTotal(entries.size())).build();
  }

  private static List<ProblemInfo> group(List<ProblemInfo> problems) {
    return problems.stream()
        .collect(
            Collectors.groupingBy(
                problem -> List.of(problem.getSeverity(), problem.getKind()),
                LinkedHashMap::new,
                Collectors.toList()))
        .values()
        .stream()
        .flatMap(alike -> alike.size() > MAX_UNGROUPED ? Stream.of(asOne(alike)) : alike.stream())
        .toList();
  }

  private static ProblemInfo asOne(List<ProblemInfo> alike) {
    ProblemInfo first = alike.get(0);
    boolean oneSite = alike.stream().allMatch(problem -> problem.getSite().equals(first.getSite()));
    return first.toBuilder()
        .setCount(alike.size())
        .setSite(oneSite ? first.getSite() : "")
        .setSubject(Names.some(alike.stream().map(ProblemInfo::getSubject).toList(), MAX_NAMES))
        .setSummary(
            "%d times %s, such as: %s".formatted(alike.size(), first.getKind(), first.getSummary()))
        .setRemedy(
            "%s; `rhizome status --kind %s` lists them all"
                .formatted(first.getRemedy(), first.getKind()))
        .build();
  }

  private static List<String> shorten(List<String> missing) {
    if (missing.size() <= MAX_UNGROUPED) {
      return missing;
    }
    return List.of("%d parts of the mesh, such as %s".formatted(missing.size(), missing.get(0)));
  }
}
