// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.resources.DefaultPlacement;
import io.rhizome.node.policy.resources.PlannedChange;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome placement default}: gives a mesh the Placement that new meshes start with. */
@Command(
    name = "default",
    description = {
      "Apply the default Placement, which keeps a standby of every model on a second node.",
      "Nodes that need room then delete old versions that nothing uses."
    })
final class PlacementDefaultCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      PlannedChange planned = PlannedChange.of(DefaultPlacement.document(), view.snapshot());
      if (planned.effect() != PlannedChange.Effect.UNCHANGED) {
        var _ = view.propose(List.of(planned.change()));
      }
      String resource = planned.document().key().toString();
      String effect = planned.effect().text();
      spec.commandLine()
          .getOut()
          .println(
              policy.json
                  ? Json.document(
                      Json.MAPPER
                          .createObjectNode()
                          .put("resource", resource)
                          .put("effect", effect))
                  : resource + " " + effect);
    }
    return 0;
  }
}
