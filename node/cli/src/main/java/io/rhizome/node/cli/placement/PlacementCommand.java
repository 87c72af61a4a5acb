// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome placement ...}. */
@Command(
    name = "placement",
    description = "Show where models are placed, and what would move.",
    subcommands = {
      PlacementStatusCommand.class,
      PlacementPlanCommand.class,
      PlacementDefaultCommand.class
    })
public final class PlacementCommand extends CommandGroup {}
