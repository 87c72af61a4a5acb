// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Operators who change documents, keys and nodes at once, while all copies of policy are watched.
 */
public final class Operators implements Activity {
  private final World world;
  private final NodeIds ids = new NodeIds();
  private final PolicyWatch watch;
  private final DocumentChanges documents;
  private final KeyChanges keys;
  private final NodeChanges nodes;
  private final RemovedNodes removed;
  private final Stage stage;
  private final LoneRestart loneRestart;
  private final Absences absences;

  public Operators(Stage stage) {
    this.stage = stage;
    world = stage.world();
    Ledger ledger = new Ledger(stage.world()::violation);
    Commands commands = new Commands(stage, ledger);
    watch = new PolicyWatch(stage, ledger, ids);
    loneRestart = new LoneRestart(ledger, watch);
    removed = new RemovedNodes(stage, watch);
    documents = new DocumentChanges(stage, commands, ledger);
    keys = new KeyChanges(stage, commands, ledger);
    nodes = new NodeChanges(stage, commands, watch, ids, removed);
    absences = new Absences(stage, commands, nodes, ids);
  }

  @Override
  public void setUp() throws IOException {
    for (MeshNode node : stage.members()) {
      ids.read(node);
    }
  }

  @Override
  public void run() {
    Stream.of(
            world.spawn("policy-watch", watch::run),
            world.spawn("documents", documents::run),
            world.spawn("keys", keys::run),
            world.spawn("nodes", nodes::run))
        .forEach(CompletableFuture::join);
  }

  @Override
  public Map<String, Fault> faults() {
    Map<String, Fault> all = new TreeMap<>(absences.all());
    all.put("lone-restart", loneRestart);
    return all;
  }

  @Override
  public List<String> unmet() {
    return Stream.concat(watch.unmet().stream(), removed.unmet().stream()).toList();
  }
}
