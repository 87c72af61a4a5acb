// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ModelInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Says which version each name with several stands for. */
public final class CurrentVersions {
  private CurrentVersions() {}

  /**
   * Returns the lines for one name after a change. The change stands even if the node is silent.
   */
  public static List<String> ask(NodeClient node, String name) {
    try {
      return describe(
          node.admin().listModels(ListModelsRequest.getDefaultInstance()).getModelsList().stream()
              .filter(model -> model.getName().equals(name))
              .toList());
    } catch (StatusRuntimeException e) {
      return List.of("the node did not say which version is current; see `rhizome model ls`");
    }
  }

  static List<String> describe(List<ModelInfo> models) {
    Map<String, Long> rows =
        models.stream().collect(Collectors.groupingBy(ModelInfo::getName, Collectors.counting()));
    List<String> lines = new ArrayList<>();
    for (ModelInfo model : models) {
      if (model.getCurrent() && rows.getOrDefault(model.getName(), 0L) > 1) {
        lines.add("the current version of %s is %d".formatted(model.getName(), model.getVersion()));
      } else if (model.getNeededCopies() > 0) {
        lines.add(
            "version %d of %s becomes current once %d nodes have loaded it"
                .formatted(model.getVersion(), model.getName(), model.getNeededCopies()));
      }
    }
    return lines;
  }
}
