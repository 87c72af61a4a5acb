// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome config ...}. */
@Command(
    name = "config",
    description = "Check and show a node's configuration.",
    subcommands = {ConfigCheckCommand.class, ConfigShowCommand.class})
final class ConfigCommand extends CommandGroup {}
