// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.rollout;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome rollout ...}. */
@Command(
    name = "rollout",
    description = "Replace a model version in waves of sites, and revert a worse one.",
    subcommands = {
      RolloutStartCommand.class,
      RolloutStatusCommand.class,
      RolloutStepCommand.Approve.class,
      RolloutStepCommand.Complete.class,
      RolloutStepCommand.Revert.class
    })
public final class RolloutCommand extends CommandGroup {}
