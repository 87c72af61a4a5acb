// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.node.cli.access.ModelSignCommand;
import io.rhizome.node.cli.local.publish.ModelPullCommand;
import io.rhizome.node.cli.local.publish.ModelPushCommand;
import io.rhizome.node.cli.model.ModelFallbackCommand;
import io.rhizome.node.cli.model.ModelGarbageCommand;
import io.rhizome.node.cli.model.ModelListCommand;
import io.rhizome.node.cli.model.ModelLoadCommand;
import io.rhizome.node.cli.model.ModelRemoveCommand;
import io.rhizome.node.cli.model.ModelShowCommand;
import io.rhizome.node.cli.model.ModelTruncateCommand;
import io.rhizome.node.cli.model.ModelUnloadCommand;
import io.rhizome.node.cli.model.ModelVerifyCommand;
import io.rhizome.node.cli.model.ModelWhereCommand;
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
      ModelFallbackCommand.class,
      ModelSignCommand.class,
      ModelVerifyCommand.class,
      ModelGarbageCommand.class
    })
final class ModelCommand extends CommandGroup {}
