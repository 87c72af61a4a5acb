// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.problem;

import java.util.Locale;

/** The kinds of problem that this release reports, each with its usual severity. */
public enum ProblemKind {
  NODE_ABSENT(Severity.WARNING),
  SITE_ABSENT(Severity.CRITICAL),
  SITE_CUT_OFF(Severity.CRITICAL),
  NODE_PAUSED(Severity.INFO),
  NODE_REVOKED(Severity.CRITICAL),

  MODEL_DOWN(Severity.CRITICAL),
  MODEL_SHORT(Severity.WARNING),
  VERSION_CONFLICT(Severity.WARNING),
  STORE_FULL(Severity.WARNING),
  PLACEMENT_RULE(Severity.WARNING),
  MODEL_UNTRUSTED(Severity.WARNING),

  ROLLOUT_REVERTED(Severity.WARNING),
  ROLLOUT_UNAPPROVED(Severity.INFO),

  CERTIFICATE_EXPIRY(Severity.WARNING),
  CERTIFICATE_ADDRESS(Severity.WARNING),

  DISK_FULL(Severity.WARNING),
  LINK_CAP(Severity.WARNING),
  LINK_BROKEN(Severity.WARNING),
  POWER_UNKNOWN(Severity.INFO),
  POLICY_OLD(Severity.WARNING),
  POLICY_INCOMPLETE(Severity.WARNING),
  CLOCK_WRONG(Severity.WARNING),
  JOBS_UNAVAILABLE(Severity.WARNING),
  TRACES_WAITING(Severity.WARNING),
  RECEIVER_FAILING(Severity.WARNING),

  PIPELINE_DOWN(Severity.CRITICAL),
  PIPELINE_BEHIND(Severity.WARNING),
  PIPELINE_ESCALATION(Severity.WARNING),
  PIPELINE_SINK(Severity.WARNING),
  FRIGATE_FAILING(Severity.WARNING),
  DRIFT(Severity.WARNING);

  private final Severity severity;

  ProblemKind(Severity severity) {
    this.severity = severity;
  }

  /** The name in messages, metrics and policy, such as {@code node-absent}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** A problem of a node, model or link. An empty {@code site} stands for the whole mesh. */
  public Problem of(String subject, String site, String summary, String remedy) {
    return new Problem(label(), subject, site, severity, summary, remedy, 0);
  }

  /** A problem of the reporting node, which fills in its own name and site. */
  public Problem ofThisNode(String summary, String remedy) {
    return of("", "", summary, remedy);
  }
}
