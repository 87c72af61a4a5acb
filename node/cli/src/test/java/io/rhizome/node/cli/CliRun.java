// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.io.PrintWriter;
import java.io.StringWriter;

/**
 * The result of a command run in this process.
 *
 * @param status the exit status
 * @param out the standard output
 * @param err the standard error
 */
public record CliRun(int status, String out, String err) {
  public static CliRun of(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int status = Main.run(new PrintWriter(out, true), new PrintWriter(err, true), args);
    return new CliRun(status, out.toString(), err.toString());
  }
}
