// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.options.CommandGroup;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.TokenBody;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/** {@code rhizome site ...}: the sites of a fleet. */
@Command(
    name = "site",
    description = "Add, list and remove the sites of a fleet.",
    subcommands = {SiteAddCommand.class, SiteListCommand.class, SiteRemoveCommand.class})
public final class SiteCommand extends CommandGroup {
  /** The ids of the nodes that are enrolled to a site. */
  static List<String> nodesAt(String site, PolicyView view) {
    return view.snapshot().list(EnrollmentKind.NODE.text()).values().stream()
        .filter(node -> site.equals(EntryBody.parse(node.key(), node.body()).labels().get("site")))
        .map(node -> node.key().name())
        .toList();
  }

  /** The tokens for one site alone. */
  static Map<Resource, TokenBody> tokensFor(String site, PolicyView view) {
    Map<Resource, TokenBody> tokens = new LinkedHashMap<>();
    view.snapshot()
        .list(EnrollmentKind.TOKEN.text())
        .forEach((key, token) -> tokens.put(token, TokenBody.parse(key, token.body())));
    tokens.values().removeIf(token -> !List.of(site).equals(token.labels().get("site")));
    return tokens;
  }
}
