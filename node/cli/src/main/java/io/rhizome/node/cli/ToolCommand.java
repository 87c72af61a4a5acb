// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.spi.ToolProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * A command that passes its words to the simulator's tool of the same name, which is looked up at
 * run time.
 */
abstract class ToolCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  /** Returns the words after the command's name. */
  abstract List<String> words();

  @Override
  public final Integer call() {
    ToolProvider tool =
        ToolProvider.findFirst(spec.name())
            .orElseThrow(() -> new IllegalStateException("the simulator is not in this build"));
    return tool.run(
        spec.commandLine().getOut(), spec.commandLine().getErr(), words().toArray(String[]::new));
  }
}
