// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.node.executor.local.LocalExecutor;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome prepare}: unpacks the engines' libraries. The launcher has made the class archive
 * before it starts this command.
 */
@Command(
    name = "prepare",
    description = "Unpack engines and make the class archive now, instead of at their first use.")
final class PrepareCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Option(names = "--class-archive", description = "Make only the class archive.")
  boolean classArchiveOnly;

  /** The build passes this flag to learn which classes belong in the archive. */
  @Option(names = "--training-run", hidden = true)
  boolean trainingRun;

  @Override
  public Integer call() throws Exception {
    if (trainingRun) {
      TrainingRun.run();
    } else if (!classArchiveOnly) {
      LocalExecutor.prepare();
      spec.commandLine().getOut().println("prepared: the engines are unpacked");
    }
    return 0;
  }
}
