// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.base.text.Names;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.text.Printable;
import io.rhizome.text.Suggestions;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Finds what an operator may have overlooked when it limited the models of nodes. */
final class ModelRightsWarnings {
  private static final int MAX_NAMED_MODELS = 8;

  private ModelRightsWarnings() {}

  /**
   * Returns the warnings about new rights.
   *
   * @param mesh all nodes, with the models that they advertise within their rights
   * @param limited what the limited nodes store
   */
  static List<String> of(NodeRights rights, List<NodeInfo> mesh, MeshSignatures limited) {
    Set<String> known = new TreeSet<>();
    mesh.forEach(node -> node.getModelsList().stream().map(ModelHeld::getName).forEach(known::add));
    limited.stored().values().forEach(stored -> stored.forEach(each -> known.add(each.getName())));
    List<String> warnings = new ArrayList<>();
    for (String name : rights.models()) {
      NodeRights one = new NodeRights(rights.vote(), List.of(), List.of(name));
      if (!mesh.isEmpty() && known.stream().noneMatch(one::allowsModel)) {
        warnings.add(
            "--models: '%s' matches no model in `rhizome model ls`%s"
                .formatted(
                    name,
                    Suggestions.of(name, known)
                        .map(near -> "; did you mean '" + near + "'?")
                        .orElse("")));
      }
    }
    limited
        .stored()
        .forEach((node, stored) -> {
          List<String> excluded =
              stored.stream()
                  .map(ModelSignature::getName)
                  .filter(model -> !rights.allowsModel(model))
                  .distinct()
                  .sorted()
                  .toList();
          if (!excluded.isEmpty()) {
            String name = NodeChoice.name(node);
            warnings.add(
                "%s still stores %s; delete each with `rhizome model unload MODEL --on %s`, and then `rhizome model rm MODEL --on %s`"
                    .formatted(name, Names.some(excluded, MAX_NAMED_MODELS), name, name));
          }
        });
    limited
        .silent()
        .forEach((node, why) ->
            warnings.add("%s may still store excluded models: %s".formatted(node, why)));
    return warnings.stream().map(Printable::escape).toList();
  }
}
