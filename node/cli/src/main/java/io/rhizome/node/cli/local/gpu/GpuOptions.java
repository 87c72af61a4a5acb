// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.local.setup.MachineSettings;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.trial.GpuTrial;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The node and the formats that a {@code gpu} command is about. */
final class GpuOptions {
  @Parameters(
      arity = "0..1",
      paramLabel = "DIR|FILE",
      description =
          "A rhizome.yaml, or its directory (default: the node that `rhizome up` would run).")
  @Nullable Path path;

  @Option(
      names = "--libraries",
      paramLabel = "DIR",
      description = "Use this directory of libraries, and no node's settings.")
  @Nullable Path libraries;

  @Option(
      names = "--formats",
      split = ",",
      paramLabel = "FORMAT",
      description = "Only these of onnx, pytorch and gguf.")
  List<String> given = List.of();

  List<String> formats() {
    for (String format : given) {
      if (!GpuTrial.FORMATS.contains(format)) {
        throw new IllegalArgumentException(
            "--formats has '" + format + "'; the formats are " + GpuTrial.FORMATS);
      }
    }
    return given.isEmpty() ? GpuTrial.FORMATS : given.stream().distinct().toList();
  }

  ExecutorConfig executor() throws IOException {
    if (libraries != null) {
      return new ExecutorConfig(1, 1, null, null, libraries.toAbsolutePath());
    }
    NodeConfig node =
        MachineSettings.find(path, damaged -> {})
            .orElseThrow(() ->
                new ConfigException(
                    "this machine has no node yet; run `rhizome up` or `rhizome join` first, or"
                        + " give the node's directory"))
            .config();
    return node.executorConfig();
  }
}
