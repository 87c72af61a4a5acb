// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome job ...}. */
@Command(
    name = "job",
    description = "Run a model on many items, durably: submit, follow, read results.",
    subcommands = {
      JobSubmitCommand.class,
      JobListCommand.class,
      JobStatusCommand.class,
      JobWatchCommand.class,
      JobResultsCommand.class,
      JobCancelCommand.class,
      JobRetryCommand.class
    })
final class JobCommand extends CommandGroup {}
