// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Printable;
import io.rhizome.v1.ActionPreview;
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
    ActionPreview preview;
    try {
      preview = node.admin().previewAction(action.build());
    } catch (StatusRuntimeException e) {
      // A node of release 0.6 has no preview. Any other fault shows in the action itself.
      return;
    }
    List<String> warnings = preview.getWarningsList();
    warnings.forEach(warning -> err.println("warning: " + Printable.escape(warning)));
    if (!preview.getKeeperName().isEmpty()) {
      err.println(
          Printable.escape(
              "to have it on %s, run: rhizome model load %s%s --on %1$s"
                  .formatted(
                      Printable.shellWord(preview.getKeeperName()),
                      Printable.shellWord(action.getModels(0)),
                      action.getVersion() == 0 ? "" : " --version " + action.getVersion())));
    }
    if (!warnings.isEmpty()) {
      ask("%s on %s?".formatted(action.getAction(), node.name()), err);
    }
  }

  /** Warns of a harm that follows from the command itself. Throws like the other method. */
  public void confirm(String warning, String question, PrintWriter err) {
    err.println("warning: " + Printable.escape(warning));
    ask(question, err);
  }

  private void ask(String question, PrintWriter err) {
    err.flush();
    if (!yes && Terminal.isAttached() && !Terminal.confirms(question)) {
      throw new ConfigException("nothing was changed; pass --yes to agree without a question");
    }
  }
}
