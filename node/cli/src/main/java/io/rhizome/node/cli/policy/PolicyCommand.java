// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome policy ...}. */
@Command(
    name = "policy",
    description = "Show, change, back up and recover the mesh's policy.",
    subcommands = {
      PolicyStatusCommand.class,
      PolicyProtectCommand.class,
      PolicyBackupCommand.class,
      PolicyRestoreCommand.class,
      PolicyRecoverCommand.class,
      PolicyReconcileCommand.class
    })
public final class PolicyCommand extends CommandGroup {}
