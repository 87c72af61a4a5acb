// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.plugin.Plugins;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;

/** The option of the commands that check documents, which may name a user's router or rule. */
public final class PluginOption {
  @Option(
      names = "--plugin",
      paramLabel = "JAR",
      description = "A jar with routers or placement rules that the documents name.")
  List<Path> jars = List.of();

  /** Makes the routers and rules of the jars known to this process. */
  public void load() {
    Plugins.use(jars);
  }
}
