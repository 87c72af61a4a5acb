// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.PageOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.ProblemInfo;
import java.io.PrintWriter;
import java.util.List;

/** The problems of the mesh, with which {@code rhizome status} opens. */
record ProblemList(ListProblemsResponse mesh) {
  static final int MAX_PRINTED = 20;

  /** Asks for the problems of the mesh. If that fails, the list is empty and says why. */
  static ProblemList read(NodeClient client, ListProblemsRequest request) {
    try {
      return new ProblemList(client.problems(request));
    } catch (StatusRuntimeException e) {
      return new ProblemList(
          ListProblemsResponse.newBuilder().addMissing("the mesh: " + e.getMessage()).build());
    }
  }

  boolean isEmpty() {
    return mesh.getProblemsCount() == 0;
  }

  ObjectNode toJson() {
    return Json.of(mesh);
  }

  /** Prints each problem with its remedy, and an empty line after them. */
  void print(PrintWriter out, PageOption page) {
    List<ProblemInfo> problems = mesh.getProblemsList();
    if (isEmpty()) {
      page.printFooter(out, mesh.getTotal(), MAX_PRINTED);
      return;
    }
    Table table = new Table("SEVERITY", "SUBJECT", "PROBLEM");
    for (ProblemInfo problem : problems.subList(0, Math.min(MAX_PRINTED, problems.size()))) {
      table.row(problem.getSeverity(), problem.getSubject(), problem.getSummary());
      table.row(" ", " ", "-> " + problem.getRemedy());
    }
    table.print(out);
    if (problems.size() > MAX_PRINTED) {
      out.println("and " + (problems.size() - MAX_PRINTED) + " more, which --json lists");
    }
    page.printFooter(out, mesh.getTotal(), MAX_PRINTED);
    out.println();
  }

  /** The number of problems, and the parts of the mesh whose own problems are unknown. */
  String summary() {
    int total = Math.max(mesh.getTotal(), mesh.getProblemsCount());
    String count = total == 0 ? "none seen" : total + ", listed above";
    List<String> missing = mesh.getMissingList();
    return missing.isEmpty()
        ? count
        : count
            + "; unknown for "
            + missing.get(0)
            + (missing.size() > 1 ? ", and " + (missing.size() - 1) + " more" : "");
  }
}
