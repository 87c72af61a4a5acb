// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome engine ...}. */
@Command(
    name = "engine",
    description = "Attach engines such as Ollama or vLLM to a node, list, prefer and detach them.",
    subcommands = {
      EngineAddCommand.class,
      EngineListCommand.class,
      EnginePreferCommand.class,
      EngineRemoveCommand.class,
      EngineRenameCommand.class,
      EngineUseCommand.class
    })
public final class EngineCommand extends CommandGroup {}
