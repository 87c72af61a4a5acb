// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.DocumentCommit;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.node.policy.resources.UpgradeStep;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that edits the {@link UpgradeStep} and commits it. */
abstract class UpgradeStepCommand implements Callable<Integer> {
  static final ResourceKey UPGRADE = new ResourceKey(Kind.UPGRADE.text(), "mesh");

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin PolicyOption policy = new PolicyOption();

  abstract ObjectNode edit(ObjectNode fields, PolicyView view);

  /** Edits the Upgrade itself, after {@code upgrade undo}. */
  ObjectNode editUndone(ObjectNode upgrade, PolicyView view) {
    throw new ConfigException("the upgrade is undone; `rhizome upgrade resume` begins it again");
  }

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      Resource current =
          view.find(UPGRADE).orElseThrow(() -> new ConfigException(UpgradeWatch.NO_UPGRADE));
      ObjectNode fields = UpgradeStep.inForce(current, view.find(UpgradeStep.KEY).orElse(null));
      ObjectNode upgrade = CanonicalJson.read(current.body()).deepCopy();
      ResourceDocument edited =
          UpgradeStep.isUndo(upgrade, fields)
              ? document(UPGRADE, editUndone(upgrade, view))
              : document(UpgradeStep.KEY, edit(fields, view));
      new DocumentCommit(spec.commandLine(), policy.json, false, false).run(List.of(edited), view);
      return 0;
    }
  }

  static ResourceDocument document(ResourceKey key, ObjectNode fields) {
    ObjectNode document =
        Json.MAPPER.createObjectNode().put("kind", key.kind()).put("name", key.name());
    return ResourceYaml.parse("upgrade", document.set("spec", fields).toString()).get(0);
  }

  /** Policy's version gives a number that no deleted document has had. */
  static ObjectNode asNewAttempt(ObjectNode fields, PolicyView view) {
    fields.remove("verdict");
    return fields.put(
        "attempt", Math.max(fields.path("attempt").asLong(), view.snapshot().version()) + 1);
  }

  @Command(
      name = "stop",
      description = "Let no further node switch. Those that have switched keep the release.")
  static final class Stop extends UpgradeStepCommand {
    @Override
    ObjectNode edit(ObjectNode fields, PolicyView view) {
      return fields.put("verdict", "stop");
    }
  }

  @Command(
      name = "resume",
      description =
          "Go on after a stop, a failure or an undo. Nodes that went back try the release again.")
  static final class Resume extends UpgradeStepCommand {
    @Override
    ObjectNode edit(ObjectNode fields, PolicyView view) {
      return asNewAttempt(fields, view);
    }

    @Override
    ObjectNode editUndone(ObjectNode upgrade, PolicyView view) {
      return asNewAttempt(upgrade, view)
          .put("release", UpgradeStep.numberOf(upgrade.path("release").asText()));
    }
  }

  @Command(
      name = "complete",
      description =
          "Begin all remaining waves, and let sites switch that are cut off. Nodes still take turns.")
  static final class Complete extends UpgradeStepCommand {
    @Override
    ObjectNode edit(ObjectNode fields, PolicyView view) {
      return fields.put("verdict", "complete");
    }
  }
}
