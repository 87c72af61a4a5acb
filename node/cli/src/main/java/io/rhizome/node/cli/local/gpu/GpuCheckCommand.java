// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.cli.output.ExitStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome gpu check}. */
@Command(
    name = "check",
    description = {
      "Try each model format on each GPU, and compare answers and speed with the CPU's.",
      "Exits 1 if a check fails, or if none runs."
    })
final class GpuCheckCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin GpuOptions options = new GpuOptions();

  @Option(
      names = "--gguf",
      paramLabel = "FILE",
      description = "Measure this language model instead of the tiny built-in one.")
  @Nullable Path languageModel;

  @Override
  public Integer call() throws IOException, InterruptedException {
    MachineTrial trial = new MachineTrial(options.executor(), options.formats(), languageModel);
    return trial.print(spec.commandLine().getOut()) ? 0 : ExitStatus.FAILED;
  }
}
