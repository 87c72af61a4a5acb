// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome completion SHELL}: prints a shell completion script. */
@Command(
    name = CompletionCommand.NAME,
    description = "Print a script that completes commands and options in a shell.",
    footer = "Use it in this shell with: source <(rhizome completion bash)")
final class CompletionCommand implements Runnable {
  static final String NAME = "completion";

  /** The shells that the script works in. */
  enum Shell {
    BASH,
    ZSH
  }

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "SHELL", description = "bash or zsh.")
  Shell shell = Shell.BASH;

  @Override
  public void run() {
    // The bash script also works in zsh, because it loads zsh's bash completion support.
    spec.commandLine()
        .getOut()
        .print(AutoComplete.bash(spec.root().name(), spec.root().commandLine()));
  }
}
