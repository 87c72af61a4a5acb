// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Program;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes Site documents as marks in policy, and checks that nodes have them. */
final class SiteDocuments {
  private static final Pattern VERSION = Pattern.compile("policy version (\\d+)");

  private final ScriptedMesh mesh;
  private final Map<String, Long> versions = new HashMap<>();

  SiteDocuments(ScriptedMesh mesh) {
    this.mesh = mesh;
  }

  static String yaml(String site) {
    return "kind: Site\nname: %s\nspec:\n  tier: edge\n  region: eu\n".formatted(site);
  }

  Program tryToWrite(int via, String site) throws IOException {
    Program applied = mesh.mesh().apply(mesh.node(via), yaml(site));
    Matcher version = VERSION.matcher(applied.out());
    if (applied.succeeded() && version.find()) {
      versions.put(site, Long.valueOf(version.group(1)));
    }
    return applied;
  }

  void write(int via, String site) throws IOException {
    tryToWrite(via, site).orThrow();
  }

  /** Repeats a write until it succeeds. */
  void writeSoon(int via, String site) throws Exception {
    mesh.eventually(() -> write(via, site));
  }

  /** Waits until the nodes have the version of each earlier write, and then show its document. */
  void awaitAt(Collection<Integer> nodes, String... sites) throws Exception {
    for (int i : nodes) {
      for (String site : sites) {
        long version = Objects.requireNonNull(versions.get(site), site);
        mesh.eventually(() ->
            assertThat(mesh.admin(i, "policy/status").get("version").asLong())
                .isGreaterThanOrEqualTo(version));
        assertThat(mesh.admin(i, "policy").findValuesAsText("name")).contains(site);
      }
    }
  }
}
