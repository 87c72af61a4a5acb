// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome engine ...}. */
@Command(
    name = "engine",
    description = "Attach engines such as Ollama or vLLM to a node, list and detach them.",
    subcommands = {EngineAddCommand.class, EngineListCommand.class, EngineRemoveCommand.class})
final class EngineCommand extends CommandGroup {}
