// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.cli.policy.PolicyLines;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome operator ls}: lists the enrolled operators. */
@Command(name = "ls", description = "List the operators. A * marks the key in use.")
final class OperatorListCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    String own = policy.node.operator.load().nodeId().toString();
    Table table = new Table("NAME", "ID", "ADDED", "BY");
    ObjectNode json = Json.MAPPER.createObjectNode();
    ArrayNode operators = json.putArray("operators");
    try (PolicyView view = policy.openExcerpt()) {
      PolicyNames names = new PolicyNames(view);
      List<Resource> entries =
          new ArrayList<>(view.snapshot().list(EnrollmentKind.OPERATOR.text()).values());
      entries.sort(Comparator.comparingLong(Resource::version));
      for (Resource entry : entries) {
        String id = entry.key().name();
        String name = names.name(entry.key());
        String author = names.author(entry.author());
        table.row(
            id.equals(own) ? name + " *" : name,
            NodeChoice.shortId(id),
            PolicyLines.formatTime(entry.stampMillis()),
            author);
        operators
            .addObject()
            .put("name", name)
            .put("id", id)
            .put("added_millis", entry.stampMillis())
            .put("added_by", author)
            .put("in_use", id.equals(own));
      }
    }
    PrintWriter out = spec.commandLine().getOut();
    if (policy.json) {
      out.println(Json.document(json));
    } else {
      table.print(out);
    }
    return 0;
  }
}
