// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.node.cli.local.pairing.CodeRedeemer;
import io.rhizome.node.keys.Identity;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Lets two machines race for each pairing code. No code may serve both, or outlive its node's
 * process. After the faults, a code must serve one.
 */
public final class Pairing implements Activity {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration PAUSE = Duration.ofSeconds(40);

  /** The time in which a user types a code, and a fault may strike its node. */
  private static final Duration TYPING = Duration.ofSeconds(20);

  private final Stage stage;
  private final World world;
  private final Random random;
  private boolean hasRecovered;

  public Pairing(Stage stage) {
    this.stage = stage;
    world = stage.world();
    random = world.random("pairing");
  }

  @Override
  public void run() throws Exception {
    stage.repeat(PAUSE, random, () -> race(Stage.around(TYPING, random)));
  }

  /** Returns whether a machine has got a token. */
  private boolean race(Duration typing) throws IOException {
    Optional<MeshNode> picked = Stage.pick(stage.running(), random);
    if (picked.isEmpty()) {
      return false;
    }
    MeshNode node = picked.get();
    Program made = stage.mesh().operate(node, "pair", "--json");
    Program process = node.program();
    if (!made.succeeded()) {
      return false;
    }
    JsonNode code = JSON.readTree(made.out());
    CodeRedeemer redeemer =
        CodeRedeemer.parse(code.required("code").asText(), code.required("address").asText());
    world.pass(typing);
    boolean hasEnded = !process.isRunning();
    List<String> winners = new ArrayList<>();
    List.of("laptop", "tablet").stream()
        .map(machine -> world.spawn(machine, () -> redeem(redeemer, machine, winners)))
        .toList()
        .forEach(CompletableFuture::join);
    if (winners.size() > (hasEnded ? 0 : 1)) {
      world.violation(
          "a pairing code works once, and ends with its node",
          "a code of %s%s served %s"
              .formatted(node, hasEnded ? ", which has stopped since," : "", winners));
    }
    if (!winners.isEmpty()) {
      world.reached("a machine is paired");
    }
    return !winners.isEmpty();
  }

  private void redeem(CodeRedeemer redeemer, String machine, List<String> winners)
      throws IOException, InterruptedException {
    Identity key =
        Identity.loadOrCreate(
            stage.mesh().operatorKey().resolveSibling("paired-" + machine + ".key"));
    try {
      var _ =
          redeemer.redeem(key, PairingPurpose.JOIN, machine, new PrintWriter(Writer.nullWriter()));
      winners.add(machine);
    } catch (IOException e) {
      world.journal().note(machine + " is not paired: " + e.getMessage());
    }
  }

  @Override
  public List<String> unmet() throws IOException {
    hasRecovered = hasRecovered || race(Duration.ZERO);
    return hasRecovered ? List.of() : List.of("no machine can be paired");
  }
}
