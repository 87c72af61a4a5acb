// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.node.base.problem.ProblemKind;
import java.util.Locale;

/** The manual's page of problems. */
final class ProblemsPage {
  private ProblemsPage() {}

  static ReferencePage render() {
    ReferencePage page = new ReferencePage("Problems", "the enum `ProblemKind`");
    page.paragraph(
        """
        `rhizome status` lists the mesh's problems, each with its remedy, and
        [alerts](alerts.md) tell you of them. The alerts of [rules](alerts.md#rules) for latency and
        errors have the further kinds `latency` and `errors`.
        """);
    page.table("kind", "severity", "cause");
    for (ProblemKind kind : ProblemKind.values()) {
      page.row(
          ReferencePage.code(kind.label()),
          kind.severity().name().toLowerCase(Locale.ROOT),
          kind.cause());
    }
    return page;
  }
}
