// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.PlainModel;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Reach;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Loads a model at nodes that reach its only holder through a relay. */
public final class Downloads implements Activity {
  private static final LinearModel MODEL = new LinearModel("fetched", 7, 100_000);
  private static final Duration MEAN_PAUSE = Duration.ofSeconds(20);

  private final Stage stage;
  private final MeshNode holder;

  /** The holder may not have heard of the nodes that join later. */
  private final List<MeshNode> founders;

  public Downloads(Stage stage) {
    this.stage = stage;
    holder = PlainModel.holders(stage).get(1);
    founders = stage.members();
  }

  @Override
  public void setUp() throws IOException {
    MODEL.pushAsOnlyCopy(stage, holder);
  }

  @Override
  public void run() throws Exception {
    Random random = stage.world().random("downloads");
    stage.repeat(
        MEAN_PAUSE,
        random,
        () -> {
          Reach reach = new Reach(stage, stage.world().now());
          List<MeshNode> indirect =
              stage.untouched().stream()
                  .filter(node -> founders.contains(node) && !reach.wasDirect(node, holder))
                  .filter(node -> reach.wasRelayed(node, holder, relay -> true))
                  .toList();
          Stage.pick(indirect, random).ifPresent(this::download);
        });
  }

  private void download(MeshNode node) {
    Mesh mesh = stage.mesh();
    Duration start = stage.world().now();
    Program load = mesh.operate(node, "model", "load", MODEL.name());
    Reach reach = new Reach(stage, start);
    if (load.succeeded()) {
      stage.world().reached("a download passes through a relay");
      mesh.operate(node, "model", "unload", MODEL.name());
      mesh.operate(node, "model", "rm", MODEL.name());
    } else if (load.err().contains("no holder gave")
        && reach.wasRelayed(node, holder, relay -> true)) {
      stage.world().violation("a download finds a relay", load + " during " + reach);
    }
  }
}
