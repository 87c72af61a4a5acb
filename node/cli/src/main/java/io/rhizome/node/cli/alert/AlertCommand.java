// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.alert;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome alert ...}. */
@Command(
    name = "alert",
    description = "List and silence alerts, and test their receivers.",
    subcommands = {AlertListCommand.class, AlertSilenceCommand.class, AlertTestCommand.class})
public final class AlertCommand extends CommandGroup {}
