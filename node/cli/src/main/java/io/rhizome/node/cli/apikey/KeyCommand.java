// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.apikey;

import io.rhizome.node.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code rhizome key ...}. */
@Command(
    name = "key",
    description = "Create, list and delete API keys.",
    subcommands = {KeyCreateCommand.class, KeyListCommand.class, KeyDeleteCommand.class})
public final class KeyCommand extends CommandGroup {}
