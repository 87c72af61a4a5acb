// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome config ...}. */
@Command(
    name = "config",
    description = "Check and show a node's configuration.",
    subcommands = {ConfigCheckCommand.class, ConfigShowCommand.class})
public final class ConfigCommand extends CommandGroup {}
