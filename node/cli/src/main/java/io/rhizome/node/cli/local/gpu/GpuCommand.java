// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome gpu ...}. */
@Command(
    name = "gpu",
    description = "Make this machine's GPU ready for models, and try it.",
    subcommands = {GpuSetupCommand.class, GpuCheckCommand.class})
public final class GpuCommand extends CommandGroup {}
