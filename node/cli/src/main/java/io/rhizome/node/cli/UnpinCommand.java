// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import picocli.CommandLine.Command;

/** {@code rhizome unpin}: hands a copy over to placement. */
@Command(
    name = "unpin",
    description = "Let placement move a copy that was pushed, loaded or pinned.")
final class UnpinCommand extends PinCommand {
  UnpinCommand() {
    super(false);
  }
}
