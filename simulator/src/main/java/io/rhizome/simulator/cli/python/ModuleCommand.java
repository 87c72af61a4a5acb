// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.python;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome sim python}. */
@Command(
    name = "python",
    description = "Print the Python module that trains routers; save it as rhizome_sim.py.",
    mixinStandardHelpOptions = true)
public final class ModuleCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    spec.commandLine().getOut().print(source());
    return 0;
  }

  static String source() throws IOException {
    try (InputStream in = ModuleCommand.class.getResourceAsStream("/python/rhizome_sim.py")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
