// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;

/** Creates API keys and deletes them. Half of them are in a backup that is restored afterwards. */
final class KeyChanges {
  private static final Duration MEAN_PAUSE = Duration.ofSeconds(30);

  private final Stage stage;
  private final Commands commands;
  private final Ledger ledger;
  private final Random random;
  private int created;

  KeyChanges(Stage stage, Commands commands, Ledger ledger) {
    this.stage = stage;
    this.commands = commands;
    this.ledger = ledger;
    random = stage.world().random("keys");
  }

  void run() throws Exception {
    stage.repeat(MEAN_PAUSE, random, this::createAndDelete);
  }

  private void createAndDelete() throws IOException {
    String name = "brief-" + ++created;
    Commands.Run made = commands.write("key", "create", name, "--json");
    String id = made.json().required("id").asText();
    String secret = made.json().required("key").asText();
    if (stage.mesh().statusWithKey(made.via(), secret) == 401) {
      stage.world().violation("a writer reads its write", made.via() + " refuses the key " + name);
    }
    Optional<Backup> backup =
        random.nextBoolean() ? Optional.of(Backup.take(stage, commands, name)) : Optional.empty();
    ledger.onKeyDeleted(new Ledger.DeletedKey(id, secret, delete(id, made.version())));
    stage.world().reached("a key is deleted");
    if (backup.isPresent()) {
      backup.get().restore();
    }
  }

  /** Returns a version that lacks the key. A run that has failed may still have deleted it. */
  private long delete(String id, long createdVersion) throws IOException {
    while (true) {
      Commands.Run run =
          commands.runUnless(
              failed -> isGone(id, createdVersion, failed.via()), "key", "rm", id, "--json");
      if (run.program().succeeded()) {
        return commands.acknowledge(run).version();
      }
      if (isGone(id, createdVersion, run.via())) {
        stage.world().reached("a failed command has taken effect");
        return Ledger.DeletedKey.UNKNOWN_VERSION;
      }
    }
  }

  private boolean isGone(String id, long createdVersion, MeshNode node) {
    return stage
        .mesh()
        .admin(node, "policy/keys")
        .filter(keys -> !keys.findValuesAsText("id").contains(id))
        .map(keys -> keys.path("version").asLong())
        .filter(version -> version > createdVersion)
        .isPresent();
  }
}
