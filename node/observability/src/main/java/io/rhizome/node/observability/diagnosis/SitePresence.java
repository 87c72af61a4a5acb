// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The sites that one side of a partition reaches, and the problems that follow. Immutable.
 *
 * <p>A side cannot tell whether the others are gone or its own link is. The side with fewer than
 * half of the sites takes itself for cut off, so that one shop without a link does not report a
 * hundred absent sites. With exactly half, the nodes decide, and both sides report the other
 * absent.
 */
public final class SitePresence {
  private static final int MAX_NAMES = 8;

  /** The problems that a missing link causes, which raise no alerts of their own. */
  private static final List<ProblemKind> SYMPTOMS =
      List.of(ProblemKind.POLICY_OLD, ProblemKind.TRACES_WAITING, ProblemKind.RECEIVER_FAILING);

  private final ReportOwners owners;
  private final SortedSet<String> present = new TreeSet<>();
  private final SortedSet<String> absent = new TreeSet<>();
  private final Set<String> absentNodes;
  private final int nodes;

  public SitePresence(ReportOwners owners) {
    this.owners = owners;
    List<ReportingNode> all =
        owners.sites().stream().flatMap(site -> owners.nodesAt(site).stream()).toList();
    nodes = all.size();
    absentNodes =
        all.stream()
            .filter(node -> !node.present())
            .map(ReportingNode::name)
            .collect(Collectors.toSet());
    for (String site : owners.sites()) {
      if (!site.isEmpty()) {
        (owners.nodesAt(site).stream().anyMatch(ReportingNode::present) ? present : absent)
            .add(site);
      }
    }
  }

  /**
   * Leaves are often away, so a side that has the whole core and one of them still has its link.
   */
  private boolean hasLinkToLeaves() {
    return present.stream().anyMatch(owners::isLeaf) && absent.stream().allMatch(owners::isLeaf);
  }

  private boolean isMinority() {
    if (present.isEmpty() || absent.isEmpty() || hasLinkToLeaves()) {
      return false;
    }
    return present.size() < absent.size()
        || (present.size() == 1 && owners.isLeaf(present.first()));
  }

  /** True if this side takes itself for the one that has lost its link. */
  public boolean isCutOff() {
    return isMinority()
        || (!absent.isEmpty()
            && !hasLinkToLeaves()
            && present.size() == absent.size()
            && 2 * absentNodes.size() >= nodes);
  }

  /** The absent sites, or the sites of this side if it is cut off. */
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    if (isCutOff()) {
      for (String site : present) {
        problems.add(
            ProblemKind.SITE_CUT_OFF.of(
                site,
                site,
                "site %s reaches %d of %d nodes, and none at %s"
                    .formatted(site, nodes - absentNodes.size(), nodes, names(absent.stream())),
                "check the site's link; it keeps serving the models that it holds"));
      }
    }
    if (!isMinority()) {
      absent.forEach(site -> problems.add(describeAbsent(site)));
    }
    return problems;
  }

  private List<String> nodesAt(String site) {
    return owners.nodesAt(site).stream().map(ReportingNode::name).sorted().toList();
  }

  private Problem describeAbsent(String site) {
    List<String> away = nodesAt(site);
    return ProblemKind.SITE_ABSENT.of(
        site,
        site,
        "no node of site %s is in reach: %s".formatted(site, names(away.stream())),
        "check the site's link and power; if it is gone for good, retire each of its nodes, as in `rhizome node retire %s`"
            .formatted(away.get(0)));
  }

  /**
   * Rewrites a list for operators if lost relays explain absences. The sites behind them may be
   * well, and this side's own link need not be at fault.
   *
   * @param lostRelays the name of the relay for the name of each node behind one
   */
  List<Problem> blameRelays(List<Problem> problems, Map<String, String> lostRelays) {
    Map<String, Problem> byRelay = new HashMap<>();
    problems.stream()
        .filter(problem ->
            problem.is(ProblemKind.WAY_ENDS) && lostRelays.containsValue(problem.subject()))
        .forEach(problem -> byRelay.put(problem.subject(), problem));
    if (byRelay.isEmpty()) {
      return problems;
    }
    List<Problem> listed = new ArrayList<>(problems);
    if (absent.stream()
        .flatMap(site -> nodesAt(site).stream())
        .allMatch(node -> byRelay.containsKey(lostRelays.getOrDefault(node, node)))) {
      listed.removeIf(problem -> problem.is(ProblemKind.SITE_CUT_OFF));
      absent.forEach(site -> listed.add(describeAbsent(site)));
    }
    listed.replaceAll(problem -> {
      List<String> away = absentNodesOf(problem);
      Problem cause =
          !away.isEmpty() && lostRelays.keySet().containsAll(away)
              ? byRelay.get(lostRelays.get(away.get(0)))
              : null;
      return cause == null ? problem : asEffectOf(cause, problem);
    });
    return ReportedProblems.merge(listed, List.of(), this);
  }

  private List<String> absentNodesOf(Problem problem) {
    if (problem.is(ProblemKind.SITE_ABSENT)) {
      return nodesAt(problem.site());
    }
    return problem.is(ProblemKind.NODE_ABSENT) ? List.of(problem.subject()) : List.of();
  }

  private static Problem asEffectOf(Problem cause, Problem absence) {
    return new Problem(
        absence.kind(),
        absence.subject(),
        absence.site(),
        Severity.WARNING,
        absence.summary() + "; it lies behind node " + cause.subject(),
        cause.remedy(),
        0);
  }

  private static String names(Stream<String> names) {
    return Names.some(names.sorted().toList(), MAX_NAMES);
  }

  /** True for an absent node of an absent site, which the site's problem stands for. */
  public boolean covers(Problem problem) {
    return problem.is(ProblemKind.NODE_ABSENT) && absent.contains(problem.site());
  }

  /** Lists each problem once, without those that another stands for and without symptoms. */
  public List<Problem> causes(List<Problem> problems) {
    return ReportedProblems.merge(problems, List.of(), this).stream()
        .filter(problem -> !isSymptom(problem))
        .toList();
  }

  /** True if a problem may stem from this side's missing link, and says nothing about the mesh. */
  public boolean isSymptom(Problem problem) {
    return isCutOff()
        && (SYMPTOMS.stream().anyMatch(problem::is)
            || (!present.contains(problem.site())
                && (!problem.is(ProblemKind.SITE_ABSENT) || sharesRegion(problem.site()))));
  }

  /**
   * True if a site's region is told that this side is cut off, which names the absent sites too.
   */
  private boolean sharesRegion(String site) {
    return owners.sitesIn(owners.regionOf(site)).stream()
        .anyMatch(other -> present.contains(other));
  }

  /** True if this side cannot see whether a problem has ended. */
  public boolean hides(Problem problem) {
    return absent.contains(problem.site())
        || absentNodes.contains(problem.subject())
        || isSymptom(problem);
  }
}
