// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.bundle;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome bundle ...}. */
@Command(
    name = "bundle",
    description = "Carry policy, models and a release to a site in a file.",
    subcommands = {BundleWriteCommand.class, BundleImportCommand.class, BundleShowCommand.class})
public final class BundleCommand extends CommandGroup {}
