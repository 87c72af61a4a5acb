// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.node.cli.access.ModelSignCommand;
import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome model ...}. */
@Command(
    name = "model",
    description = "Push, pull, list, load, unload, check and remove models.",
    subcommands = {
      ModelPushCommand.class,
      ModelPullCommand.class,
      ModelListCommand.class,
      ModelWhereCommand.class,
      ModelShowCommand.class,
      ModelLoadCommand.class,
      ModelUnloadCommand.class,
      ModelRemoveCommand.class,
      ModelTruncateCommand.class,
      ModelSignCommand.class,
      ModelVerifyCommand.class,
      ModelGarbageCommand.class
    })
public final class ModelCommand extends CommandGroup {}
