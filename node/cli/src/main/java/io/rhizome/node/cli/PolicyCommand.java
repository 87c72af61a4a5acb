// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome policy ...}. */
@Command(
    name = "policy",
    description = "Show, back up, restore and recover the mesh's policy.",
    subcommands = {
      PolicyStatusCommand.class,
      PolicyBackupCommand.class,
      PolicyRestoreCommand.class,
      PolicyRecoverCommand.class
    })
final class PolicyCommand extends CommandGroup {}
