// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import picocli.CommandLine.Command;

/** {@code rhizome node resume}: ends a pause. */
@Command(name = "resume", description = "Let a paused node run requests again.")
public final class ResumeCommand extends PauseCommand {
  @Override
  boolean paused() {
    return false;
  }
}
