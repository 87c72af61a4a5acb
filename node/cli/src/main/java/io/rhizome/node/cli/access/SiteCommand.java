// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome site ...}: the sites of a fleet. */
@Command(
    name = "site",
    description = "Add and list the sites of a fleet.",
    subcommands = {SiteAddCommand.class, SiteListCommand.class})
public final class SiteCommand extends CommandGroup {}
