// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.storm.stage.Stage;
import java.io.IOException;

/**
 * A backup of policy, whose restore must bring back no deleted key and no revoked node. It leaves
 * the documents of other activities alone: without {@code --replace} a restore only creates.
 */
record Backup(Stage stage, Commands commands, String file) {
  static Backup take(Stage stage, Commands commands, String name) {
    String file = stage.world().directory().resolve(name + ".backup").toString();
    commands.run("policy", "backup", file, "--overwrite");
    return new Backup(stage, commands, file);
  }

  /** Restores the backup, unless that would undo a change of a document. */
  void restore() throws IOException {
    JsonNode plan = commands.run("policy", "restore", file, "--dry-run", "--json").json();
    if (plan.findValuesAsText("resource").stream().anyMatch(Backup::isDocument)) {
      return;
    }
    Commands.Run run =
        commands.runUnless(
            failed -> failed.program().err().contains("--replace"),
            "policy",
            "restore",
            file,
            "--json");
    if (run.program().succeeded()) {
      commands.acknowledge(run);
      stage.world().reached("a backup is restored");
    }
  }

  private static boolean isDocument(String resource) {
    return Kind.of(resource.substring(0, resource.indexOf('/'))).isPresent();
  }
}
