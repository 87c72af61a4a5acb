// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.problem;

import io.rhizome.v1.ProblemInfo;
import java.util.stream.Stream;

/**
 * A fault that lasts until its cause is removed. Create one with {@link ProblemKind#of}.
 *
 * <p>Kind, subject and site identify a problem, so several nodes may report the same one, and its
 * texts may change while it lasts. They also label its metric, so they must not hold times or
 * counts.
 *
 * @param kind the label of a {@link ProblemKind}, possibly of a later release
 * @param subject the name of the node, model, site or link that has the fault
 * @param site the site whose region is told; empty if the fault concerns the whole mesh
 * @param summary the fault, as a clause such as "model m has 1 of 3 copies"
 * @param remedy the operator's next step, such as "run `rhizome node resume --on n1`"
 * @param score the measure of the fault if its kind has one, such as a drift score; else 0
 */
public record Problem(
    String kind,
    String subject,
    String site,
    Severity severity,
    String summary,
    String remedy,
    double score) {

  /**
   * Stands for the reporting node in the remedy of {@link ProblemKind#ofThisNode}. Any node prints
   * that remedy, so a command that acts on one node must name it.
   */
  public static final String THIS_NODE = "{node}";

  /** The subject of a problem of the whole mesh. */
  public static final String MESH = "mesh";

  /** The identity of a problem. */
  public record Key(String kind, String subject, String site) {}

  public Key key() {
    return new Key(kind, subject, site);
  }

  public boolean is(ProblemKind other) {
    return kind.equals(other.label());
  }

  /** True if every node derives the problem from its own view, so that no report need carry it. */
  public boolean isSeenByAll() {
    return kind.startsWith("site-")
        || kind.startsWith("rollout-")
        || (is(ProblemKind.UPGRADE_FAILED) && subject.equals(MESH) && site.isEmpty())
        || Stream.of(
                ProblemKind.NODE_ABSENT,
                ProblemKind.MODEL_DOWN,
                ProblemKind.MODEL_SHORT,
                ProblemKind.LIMIT_NEAR)
            .anyMatch(this::is);
  }

  public Problem withSeverity(Severity other) {
    return new Problem(kind, subject, site, other, summary, remedy, score);
  }

  public Problem withScore(double other) {
    return new Problem(kind, subject, site, severity, summary, remedy, other);
  }

  /**
   * Fills in the node and site of a problem from {@link ProblemKind#ofThisNode}, or of one whose
   * subject begins with {@link #THIS_NODE}.
   */
  public Problem reportedBy(String node, String siteOfNode) {
    return subject.isEmpty() || subject.startsWith(THIS_NODE)
        ? new Problem(
            kind,
            node + subject.replace(THIS_NODE, ""),
            siteOfNode,
            severity,
            summary,
            remedy.replace(THIS_NODE, node),
            score)
        : this;
  }

  /** The fault and its remedy in one line. */
  public String text() {
    return summary + "; " + remedy;
  }

  public ProblemInfo toMessage() {
    return ProblemInfo.newBuilder()
        .setKind(kind)
        .setSubject(subject)
        .setSite(site)
        .setSeverity(severity.label())
        .setSummary(summary)
        .setRemedy(remedy)
        .setScore(score)
        .build();
  }

  public static Problem fromMessage(ProblemInfo message) {
    return new Problem(
        message.getKind(),
        message.getSubject(),
        message.getSite(),
        Severity.parse(message.getSeverity()),
        message.getSummary(),
        message.getRemedy(),
        message.getScore());
  }
}
