// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome rollout ...}. */
@Command(
    name = "rollout",
    description = "Show how new model versions go out.",
    subcommands = RolloutStatusCommand.class)
public final class RolloutCommand extends CommandGroup {}
