// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.PairedComputer;
import io.rhizome.v1.StatusResponse;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Prints the computers that use the mesh through {@code rhizome connect}. */
final class PairedComputerList {
  private PairedComputerList() {}

  /** Prints a table after an empty line, or nothing if there is no such computer. */
  static void print(StatusResponse status, PrintWriter out) {
    if (status.getPairedComputersCount() == 0) {
      return;
    }
    Table table = new Table("CLIENT", "KEY", "LAST SEEN");
    for (PairedComputer computer : status.getPairedComputersList()) {
      long seen = computer.getLastSeenMillis();
      table.row(
          computer.getName(),
          computer.getKeyId(),
          seen == 0 ? "" : Instant.ofEpochMilli(seen).truncatedTo(ChronoUnit.SECONDS).toString());
    }
    out.println();
    table.print(out);
  }
}
