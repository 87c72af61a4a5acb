// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/** The model {@code plain}, y = 2x, which is pinned at two nodes that never leave the mesh. */
public final class PlainModel {
  public static final LinearModel MODEL = new LinearModel("plain", 2, 0);

  private PlainModel() {}

  /** Returns the two holders. In a mesh of one node, both are that node. */
  public static List<MeshNode> holders(Stage stage) {
    List<MeshNode> nodes = stage.permanent();
    return List.of(nodes.get(0), nodes.get(nodes.size() - 1));
  }

  /** Pushes the model to its holders, unless another activity has done so in its set-up. */
  public static void provide(Stage stage) throws IOException {
    if (!MODEL.wasPushed(stage)) {
      List<MeshNode> holders = holders(stage);
      String names =
          holders.stream().map(MeshNode::name).distinct().collect(Collectors.joining(","));
      MODEL.push(stage, holders.get(0), "--on", names).orThrow();
    }
  }
}
