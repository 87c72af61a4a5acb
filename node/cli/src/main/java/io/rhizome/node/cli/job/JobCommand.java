// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.cli.options.CommandGroup;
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
public final class JobCommand extends CommandGroup {}
