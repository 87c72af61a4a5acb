// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome token ...}: tokens that let new nodes join. */
@Command(
    name = "token",
    description = "Make, list and delete tokens that let new nodes join.",
    subcommands = {TokenCreateCommand.class, TokenListCommand.class, TokenDeleteCommand.class})
final class TokenCommand extends CommandGroup {}
