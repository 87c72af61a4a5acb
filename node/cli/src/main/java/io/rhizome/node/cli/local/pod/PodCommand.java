// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome pod ...}: the steps of the Helm chart. */
@Command(
    name = "pod",
    description = "Prepare the pods of a Kubernetes StatefulSet; the Helm chart runs this.",
    subcommands = {PodPrepareCommand.class, PodApplyCommand.class})
public final class PodCommand extends CommandGroup {}
