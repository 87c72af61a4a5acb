// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome job ...}. */
@Command(
    name = "job",
    description = "Submit and manage durable batch jobs, and read their results.",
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
