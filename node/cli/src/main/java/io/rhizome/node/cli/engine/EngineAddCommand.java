// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.cli.options.ApiKeyFile;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.AttachEngineRequest;
import io.rhizome.v1.AttachedEngine;
import io.rhizome.v1.ListEnginesRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome engine add URL}: attaches an engine, so that the mesh serves its models. */
@Command(
    name = "add",
    description = {
      "Attach an engine to a node: Ollama, llama.cpp, LM Studio, vLLM, SGLang, or any "
          + "OpenAI-compatible server.",
      "Its models become available through every node. It stays attached across restarts."
    })
final class EngineAddCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Parameters(
      paramLabel = "URL",
      description = "The engine's address as the node reaches it, such as http://127.0.0.1:11434.")
  String url = "";

  @Option(
      names = "--name",
      paramLabel = "MESH=OWN",
      description =
          "Publish the engine's model OWN as MESH; repeatable (default: derived from OWN).")
  Map<String, String> names = new TreeMap<>();

  @Option(
      names = "--site",
      paramLabel = "SITE",
      description =
          "The engine's site. Location rules exclude an engine off the node's machine without one.")
  String site = "";

  @Option(
      names = "--only",
      paramLabel = "MODEL",
      description = "Offer only this model of the engine; repeatable (default: all that it lists).")
  List<String> only = new ArrayList<>();

  @Option(
      names = "--path",
      paramLabel = "PATH",
      description = "Allow this path below /v1/ besides the known inference paths; repeatable.")
  List<String> paths = new ArrayList<>();

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description =
          "A file with the engine's API key, or with Basic USER:PASSWORD. The node stores it.")
  @Nullable Path keyFile;

  @Override
  public Integer call() throws IOException, StatusException {
    Identity operator = target.node.loadOperatorOrOwner();
    AttachEngineRequest request =
        AttachEngineRequest.newBuilder()
            .setUrl(url)
            .putAllNames(names)
            .setSite(site)
            .addAllOnly(only)
            .addAllPaths(paths)
            .setKey(keyFile == null ? "" : ApiKeyFile.read("--key-file", keyFile))
            .build();
    try (NodeClient client = target.connect()) {
      List<AttachedEngine> before = list(client, operator);
      AttachedEngine engine = client.engines(operator).attachEngine(request).getEngine();
      // The node may have had the engine under another spelling of its address.
      List<String> urls = list(client, operator).stream().map(AttachedEngine::getUrl).toList();
      before.stream()
          .filter(earlier ->
              earlier.getUrl().equals(engine.getUrl()) || !urls.contains(earlier.getUrl()))
          .flatMap(earlier -> dropped(earlier, engine).stream())
          .forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
      engine.getModelsList().stream()
          .filter(model -> !model.getKeptApart().isEmpty())
          .forEach(model ->
              spec.commandLine()
                  .getErr()
                  .println("warning: " + model.getKeptApart() + "; see `rhizome status`"));
      spec.commandLine().getOut().println(describe(engine, client.name()));
      return 0;
    }
  }

  private static List<AttachedEngine> list(NodeClient client, Identity operator)
      throws StatusException {
    return client
        .engines(operator)
        .listEngines(ListEnginesRequest.getDefaultInstance())
        .getEnginesList();
  }

  /** Returns a warning if a repeated command left out limits or paths that the engine had. */
  static Optional<String> dropped(AttachedEngine earlier, AttachedEngine now) {
    List<String> options = new ArrayList<>();
    if (now.getOnlyCount() == 0) {
      earlier.getOnlyList().forEach(model -> options.add("--only " + model));
    }
    earlier.getPathsList().stream()
        .filter(path -> !now.getPathsList().contains(path))
        .forEach(path -> options.add("--path " + path));
    return options.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "this replaced the engine's earlier options; to keep them, repeat the command with "
                + String.join(" ", options));
  }

  /** The line for an engine that was just attached, which may still be loading its model. */
  static String describe(AttachedEngine engine, String node) {
    String kind = engine.getKind().isEmpty() ? "" : " (" + engine.getKind() + ")";
    String models =
        engine.getModelsList().stream()
            .filter(model -> engine.getOnlyCount() == 0 || model.getHidden().isEmpty())
            .map(model ->
                ModelNaming.meshName(model.getOwnName()).equals(model.getName())
                    ? model.getOwnName()
                    : model.getName())
            .collect(Collectors.joining(", "));
    String state = engine.getProblem().isEmpty() ? "no model yet" : engine.getProblem();
    return "attached %s%s to %s: %s"
        .formatted(engine.getUrl(), kind, node, models.isEmpty() ? state : models);
  }
}
