// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.rhizome.node.policy.Change;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The {@code Placement} that a new mesh starts with. */
public final class DefaultPlacement {
  /** The file beside the roster from which the first nodes take the document. */
  public static final String FILE = "default-placement.yaml";

  /** The document. Its name is one that users do not give their own. */
  public static final String YAML =
      """
      # The first nodes copy this document into policy when they found the mesh. After that,
      # change it with `rhizome apply` and remove it with `rhizome policy rm`.
      kind: Placement
      name: rhizome-default
      spec:
        model: "*"
        mode: protect
        keepVersions: 2
      """;

  private DefaultPlacement() {}

  public static ResourceDocument document() {
    return ResourceYaml.parse(FILE, YAML).get(0);
  }

  /** The changes that add the documents beside a roster to policy; none if the file is absent. */
  public static List<Change> foundingChanges(Path roster) throws IOException {
    Path file = roster.resolveSibling(FILE);
    if (!Files.exists(file)) {
      return List.of();
    }
    return ResourceYaml.parse(file.toString(), TextFiles.read(file)).stream()
        .map(document -> Change.put(document.key(), document.body(), Change.ABSENT))
        .toList();
  }
}
