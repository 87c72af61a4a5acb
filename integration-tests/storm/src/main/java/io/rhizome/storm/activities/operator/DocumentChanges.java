// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Applies documents and rotates the mesh key, often two commands at once. */
final class DocumentChanges {
  private static final Duration MEAN_PAUSE = Duration.ofSeconds(20);

  /** The second tenant lets two commands conflict. */
  private static final String DOCUMENTS =
      """
      {kind: Tenant, name: %s, spec: {}}
      ---
      {kind: Tenant, name: contested, spec: {rate: %d}}
      """;

  private final Stage stage;
  private final Commands commands;
  private final Ledger ledger;
  private final Random random;
  private int applied;

  DocumentChanges(Stage stage, Commands commands, Ledger ledger) {
    this.stage = stage;
    this.commands = commands;
    this.ledger = ledger;
    random = stage.world().random("documents");
  }

  void run() throws Exception {
    List<World.Work> others = List.of(() -> {}, this::apply, this::rotateKey);
    stage.repeat(
        MEAN_PAUSE,
        random,
        () -> {
          CompletableFuture<Void> other =
              stage.world().spawn("second-operator", Stage.pick(others, random).orElseThrow());
          apply();
          other.join();
        });
  }

  private void apply() throws IOException {
    String name = "written-" + ++applied;
    Path file = stage.world().directory().resolve(name + ".yaml");
    Files.writeString(file, DOCUMENTS.formatted(name, applied));
    ledger.onTenantCreated(
        name, commands.write("apply", "-f", file.toString(), "--json").version());
  }

  private void rotateKey() throws IOException {
    commands.write("mesh", "rotate-key", "--json");
    stage.world().reached("the mesh key is rotated");
  }
}
