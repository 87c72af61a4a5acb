// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.edges.Ollama;
import io.rhizome.storm.jvm.VirtualProcess;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Reach;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Copies a model from one node's Ollama to another's, and deletes it again. A copy has the bytes
 * and the ID of the original, leaves no temporary name, and succeeds while its holder is in reach.
 */
public final class OllamaCopies implements Activity {
  private static final String EXACT = "a copy of an Ollama model is exact";
  private static final String MODEL = "copied:1b";
  private static final Duration MEAN_PAUSE = Duration.ofSeconds(45);

  /** A node uploads a layer of up to one MiB. A larger one passes through its registry. */
  private static final int WEIGHTS_BYTES = 1_100_000;

  private final Stage stage;
  private final World world;
  private final MeshNode holder;
  private final MeshNode receiver;
  private final Ollama source;
  private final Ollama target;
  private boolean hasRecovered;

  public OllamaCopies(Stage stage) {
    this.stage = stage;
    world = stage.world();
    holder = stage.permanent().get(0);
    receiver = stage.permanent().get(1);
    source = newOllama(world, holder);
    target = newOllama(world, receiver);
  }

  private static Ollama newOllama(World world, MeshNode node) {
    return new Ollama(
        world.directory().resolve("ollama-of-" + node),
        digest -> world.violation(EXACT, node + " got other bytes for " + digest));
  }

  @Override
  public void setUp() throws IOException {
    byte[] weights = new byte[WEIGHTS_BYTES];
    world.random("weights").nextBytes(weights);
    source.install(MODEL, weights);
    attach(source, holder);
    attach(target, receiver);
  }

  private void attach(Ollama ollama, MeshNode node) {
    var _ = world.spawn("ollama", () -> keepRunning(ollama, node));
    world.pass(Duration.ofSeconds(1));
    stage.mesh().operate(node, "engine", "add", "http://127.0.0.1:" + Ollama.PORT).orThrow();
    stage.noteEngine(node);
  }

  /** Starts Ollama whenever its machine gets power. */
  private void keepRunning(Ollama ollama, MeshNode node) {
    VirtualProcess process = node.host().start("ollama", ollama::listen);
    while (true) {
      world.pass(Duration.ofSeconds(2));
      if (!process.isAlive() && !node.host().isOff()) {
        process = node.host().start("ollama", ollama::listen);
      }
    }
  }

  @Override
  public void run() throws Exception {
    stage.repeat(
        MEAN_PAUSE,
        world.random("ollama"),
        () -> {
          if (stage.running().contains(receiver)) {
            Duration start = world.now();
            Program pull = copy();
            Reach reach = new Reach(stage, start);
            if (!pull.succeeded()
                && (reach.wasDirect(receiver, holder)
                    || reach.wasRelayed(receiver, holder, relay -> true))) {
              world.violation(
                  "an Ollama model is copied while its holder is in reach",
                  pull + " during " + reach);
            }
          }
        });
  }

  /** Deletes the last copy, and makes a new one. Returns the last command that ran. */
  private Program copy() {
    if (target.manifest(MODEL).isPresent()) {
      Program removal = stage.mesh().operate(receiver, "model", "rm", MODEL);
      if (!removal.succeeded()) {
        return removal;
      }
    }
    Program pull = stage.mesh().operate(receiver, "model", "pull", MODEL);
    if (pull.succeeded()) {
      world.reached("an Ollama model is copied");
      if (!target.names().equals(List.of(MODEL))
          || !target.manifest(MODEL).equals(source.manifest(MODEL))) {
        world.violation(EXACT, receiver + " has " + target.names() + " after " + pull);
      }
    }
    return pull;
  }

  @Override
  public List<String> unmet() {
    if (hasRecovered) {
      return List.of();
    }
    Program pull = copy();
    hasRecovered = pull.succeeded();
    return hasRecovered ? List.of() : List.of(pull.toString());
  }
}
