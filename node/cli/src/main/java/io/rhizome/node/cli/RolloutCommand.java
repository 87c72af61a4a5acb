// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome rollout ...}. */
@Command(
    name = "rollout",
    description = "Show how new model versions go out.",
    subcommands = RolloutStatusCommand.class)
final class RolloutCommand extends CommandGroup {}
