// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.drift;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome drift ...}. */
@Command(
    name = "drift",
    description = "See whether the inputs and outputs of models have changed.",
    subcommands = {DriftShowCommand.class, DriftResetCommand.class})
public final class DriftCommand extends CommandGroup {}
