// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import picocli.CommandLine.Command;

/** {@code rhizome model unpin}: hands a copy over to placement. */
@Command(
    name = "unpin",
    description = "Let placement move a copy that was pushed, loaded or pinned.")
public final class UnpinCommand extends PinCommand {
  UnpinCommand() {
    super(false);
  }
}
