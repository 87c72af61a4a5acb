// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome token ...}: tokens that let new nodes join. */
@Command(
    name = "token",
    description = "Create, list and delete join tokens.",
    subcommands = {TokenCreateCommand.class, TokenListCommand.class, TokenDeleteCommand.class})
public final class TokenCommand extends CommandGroup {}
