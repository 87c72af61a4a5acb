// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome config show}: prints the effective settings and their sources. */
@Command(
    name = "show",
    description = "Show each setting's value and source: default, file, environment or flag.")
final class ConfigShowCommand implements Callable<Integer> {

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin ConfigFile file = new ConfigFile();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    ConfigReport report = file.read();
    report.config(); // Throws if invalid: partial output would mislead.
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    report.warnings().forEach(warning -> err.println("warning: " + warning));
    if (json) {
      out.println(Json.document(keys(report)));
      return 0;
    }
    Table table = new Table("KEY", "VALUE", "FROM");
    for (ConfigReport.Value value : report.values()) {
      String place = value.place().isEmpty() ? "default" : value.place();
      table.row(value.key(), value.text(), place);
    }
    table.print(out);
    return 0;
  }

  private static ObjectNode keys(ConfigReport report) {
    ObjectNode keys = Json.MAPPER.createObjectNode();
    for (ConfigReport.Value value : report.values()) {
      keys.putObject(value.key())
          .put("value", value.text())
          .put("origin", value.origin())
          .put("place", value.place());
    }
    return keys;
  }
}
