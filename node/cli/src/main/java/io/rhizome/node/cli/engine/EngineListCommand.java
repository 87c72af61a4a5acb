// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.AttachedEngine;
import io.rhizome.v1.AttachedModel;
import io.rhizome.v1.ListEnginesResponse;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome engine ls}: the engines of a node and their models. */
@Command(name = "ls", description = "List the engines that are attached to a node.")
final class EngineListCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    try (NodeClient client = target.connect()) {
      ListEnginesResponse engines = client.listEngines();
      PrintWriter out = spec.commandLine().getOut();
      if (json) {
        out.println(Json.document(Json.of(engines)));
        return 0;
      }
      if (engines.getEnginesCount() == 0) {
        out.println(
            "no engine is attached to %s; attach one: rhizome engine add URL; `rhizome model where MODEL` names other nodes, which --node lists"
                .formatted(client.name()));
        return 0;
      }
      Table table =
          new Table(
              "ENGINE",
              "KIND",
              "STATE",
              "RUNNING",
              "MODEL",
              "ITS NAME",
              "CONTEXT",
              "TOKENS/S",
              "NOTE");
      for (AttachedEngine engine : engines.getEnginesList()) {
        String state = engine.getState().toLowerCase(Locale.ROOT);
        String running = Integer.toString(engine.getRunning());
        if (engine.getModelsCount() == 0) {
          table.row(
              engine.getUrl(),
              engine.getKind(),
              state,
              running,
              "",
              "",
              "",
              "",
              engine.getProblem());
        }
        for (AttachedModel model : engine.getModelsList()) {
          int context = model.getContextTokens();
          table.row(
              engine.getUrl(),
              engine.getKind(),
              state,
              running,
              model.getName(),
              model.getOwnName(),
              context == 0 ? "" : Integer.toString(context),
              model.getTokensPerSecond() > 0
                  ? String.format(Locale.ROOT, "%.1f", model.getTokensPerSecond())
                  : "",
              note(engine, model));
        }
      }
      table.print(out);
      if (engines.getPreferred()) {
        out.println("this machine is preferred; to end that: rhizome engine prefer --off");
      }
      return 0;
    }
  }

  private static String note(AttachedEngine engine, AttachedModel model) {
    if (!model.getHidden().isEmpty() || !engine.getProblem().isEmpty()) {
      return model.getHidden().isEmpty() ? engine.getProblem() : model.getHidden();
    }
    if (!model.getKeptApart().isEmpty()) {
      return model.getKeptApart();
    }
    return model.getLoaded() ? "" : "loaded on demand";
  }
}
