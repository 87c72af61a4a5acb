// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.cli.policy.PolicyLines;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.TokenBody;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome token ls}. */
@Command(name = "ls", description = "List join tokens. Their secrets are not stored.")
final class TokenListCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    Table table = new Table("TOKEN", "USES LEFT", "EXPIRES", "LABELS", "BY", "RIGHTS");
    var root = Json.MAPPER.createArrayNode();
    try (PolicyView view = policy.openWithMakers(false)) {
      PolicyNames names = new PolicyNames(view);
      for (Resource resource : view.snapshot().list(EnrollmentKind.TOKEN.text()).values()) {
        TokenBody token = TokenBody.parse(resource.key(), resource.body());
        int uses = view.hasEnded(resource) ? 0 : token.uses();
        String until = PolicyLines.formatTime(token.expiresMillis());
        String labels =
            token.labels().entrySet().stream()
                .map(label -> label.getKey() + "=" + String.join(",", label.getValue()))
                .collect(Collectors.joining(" "));
        table.row(
            resource.key().name(),
            Integer.toString(uses),
            until,
            labels,
            names.author(resource.author()),
            token.rights().text());
        root.addObject()
            .put("id", resource.key().name())
            .put("uses", uses)
            .put("expires", until)
            .put("labels", labels)
            .put("rights", token.rights().text())
            .put("author", resource.author());
      }
    }
    if (policy.json) {
      spec.commandLine().getOut().println(Json.document(root));
    } else {
      table.print(spec.commandLine().getOut());
    }
    return 0;
  }
}
