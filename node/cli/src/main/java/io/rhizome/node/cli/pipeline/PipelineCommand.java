// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pipeline;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome pipeline ...}. */
@Command(
    name = "pipeline",
    description = "Show the pipelines that process cameras and sensors.",
    subcommands = {
      PipelineListCommand.class,
      PipelineStatusCommand.class,
      PipelineTailCommand.class,
      PipelineTrustCommand.class,
      PipelineDiscardCommand.class
    })
public final class PipelineCommand extends CommandGroup {}
