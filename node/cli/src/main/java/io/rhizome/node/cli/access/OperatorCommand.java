// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome operator ...}. */
@Command(
    name = "operator",
    description = "Add, list, replace, restore and revoke operators.",
    subcommands = {
      OperatorAddCommand.class,
      OperatorListCommand.class,
      OperatorReplaceCommand.class,
      RecoveryCodeCommand.class,
      OperatorRestoreCommand.class
    })
public final class OperatorCommand extends CommandGroup {}
