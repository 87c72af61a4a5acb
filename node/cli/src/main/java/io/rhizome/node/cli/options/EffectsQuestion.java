// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.PreviewActionRequest;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Option;

/** Prints the harm that a node foresees in an action. In a terminal, it asks before going on. */
public final class EffectsQuestion {
  @Option(names = "--yes", description = "Do not ask if a model would be left without a holder.")
  boolean yes;

  /** Throws {@link ConfigException} if the user declines. Asks for one node at a time. */
  public synchronized void confirm(
      NodeClient node, PreviewActionRequest.Builder action, PrintWriter err) {
    List<String> warnings;
    try {
      warnings = node.admin().previewAction(action.build()).getWarningsList();
    } catch (StatusRuntimeException e) {
      // A node of release 0.6 has no preview. Any other fault shows in the action itself.
      return;
    }
    warnings.forEach(warning -> err.println("warning: " + warning));
    err.flush();
    if (!warnings.isEmpty()
        && !yes
        && Terminal.isAttached()
        && !Terminal.confirms("%s on %s?".formatted(action.getAction(), node.name()))) {
      throw new ConfigException("nothing was changed; pass --yes to agree without a question");
    }
  }
}
