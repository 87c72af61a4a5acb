// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome token ...}: tokens that let new nodes join. */
@Command(
    name = "token",
    description = "Create, list and delete join tokens.",
    subcommands = {TokenCreateCommand.class, TokenListCommand.class, TokenDeleteCommand.class})
final class TokenCommand extends CommandGroup {}
