// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.options.CommandGroup;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.core.identity.enrollment.EnrollmentKind;
import io.rhizome.node.core.identity.enrollment.EntryBody;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code rhizome site ...}: the sites of a fleet. */
@Command(
    name = "site",
    description = "Add, list and remove the sites of a fleet.",
    subcommands = {SiteAddCommand.class, SiteListCommand.class, SiteRemoveCommand.class})
public final class SiteCommand extends CommandGroup {
  /** The ids of the nodes that are admitted to a site. */
  static List<String> nodesAt(String site, PolicyView view) {
    return view.snapshot().list(EnrollmentKind.NODE.text()).values().stream()
        .filter(node -> site.equals(EntryBody.parse(node.key(), node.body()).labels().get("site")))
        .map(node -> node.key().name())
        .toList();
  }
}
