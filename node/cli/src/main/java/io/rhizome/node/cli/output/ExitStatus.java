// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

/** The exit statuses of commands. Picocli supplies the status 2 of a usage error. */
public final class ExitStatus {
  /** The status of a command that failed. */
  public static final int FAILED = 1;

  private ExitStatus() {}
}
