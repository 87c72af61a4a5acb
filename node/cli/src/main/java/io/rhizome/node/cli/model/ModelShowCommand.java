// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import io.rhizome.v1.ModelFile;
import io.rhizome.v1.ShowModelRequest;
import io.rhizome.v1.ShowModelResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model show}: prints a stored model's manifest and files. */
@Command(name = "show", description = "Show a stored model's manifest, files and signer.")
public final class ModelShowCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Option(
      names = {"--version", "--model-version"},
      paramLabel = "N",
      description = "The model version (default: newest).")
  long version;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    try (NodeClient client = target.connect()) {
      ShowModelResponse shown =
          client
              .admin()
              .showModel(ShowModelRequest.newBuilder().setName(model).setVersion(version).build());
      PrintWriter out = spec.commandLine().getOut();
      byte[] manifest = shown.getSigned().getManifest().toByteArray();
      if (json) {
        ObjectNode tree = Json.of(shown);
        tree.set("manifest", Json.MAPPER.readTree(manifest));
        tree.put("signer", signer(shown));
        out.println(Json.document(tree));
      } else {
        print(shown, ManifestJson.parse(manifest), out);
      }
      return 0;
    }
  }

  private static void print(ShowModelResponse shown, Manifest manifest, PrintWriter out) {
    out.println("model     " + manifest.name() + " version " + manifest.version());
    if (shown.getCurrentVersion() != 0) {
      out.println("current   version " + shown.getCurrentVersion());
    }
    out.println("manifest  " + shown.getManifestId());
    out.println("signer    " + signer(shown));
    out.println("engine    " + manifest.engine());
    out.println("state     " + shown.getState().toLowerCase(Locale.ROOT));
    if (!shown.getDevice().isEmpty()) {
      out.println("device    " + shown.getDevice());
    }
    if (!shown.getRuntime().isEmpty()) {
      String reason = shown.getRuntimeReason().isEmpty() ? "" : ": " + shown.getRuntimeReason();
      out.println("runtime   " + shown.getRuntime() + " in " + shown.getPrecision() + reason);
    }
    if (!shown.getBatching().isEmpty()) {
      out.println("batching  " + shown.getBatching());
    }
    TaskSpec task = manifest.task();
    if (task != null) {
      out.println("task      " + task.name());
    }
    out.println("inputs    " + tensors(manifest.clientInputs()));
    out.println("outputs   " + tensors(manifest.clientOutputs()));
    if (!manifest.clientInputs().equals(manifest.inputs())) {
      out.println("tensors   " + tensors(manifest.inputs()) + " -> " + tensors(manifest.outputs()));
    }
    if (shown.getTokenLimit() > 0) {
      boolean cuts = Boolean.parseBoolean(manifest.parameters().get(Truncation.PERMISSION));
      out.println(
          "limit     %d tokens of a text; a longer one is cut %s"
              .formatted(
                  shown.getTokenLimit(),
                  cuts
                      ? "unless its request forbids that"
                      : "only if its request or `model truncate` permits that"));
    }
    manifest.parameters().forEach((key, value) -> printParameter(key, value, out));
    if (shown.getFilesCount() == 0) {
      return;
    }
    out.println();
    Table table = new Table("FILE", "BYTES", "CHUNKS", "SHA-256");
    for (ModelFile file : shown.getFilesList()) {
      table.row(
          file.getName(),
          Long.toString(file.getBytes()),
          Integer.toString(file.getChunks()),
          file.getDigest());
    }
    table.print(out);
  }

  /** A prompt is quoted, because it often ends in a space. */
  private static void printParameter(String key, String value, PrintWriter out) {
    if (key.startsWith("prompt.")) {
      out.println(
          "prompt    " + key.substring(key.indexOf('.') + 1) + "=" + TextNode.valueOf(value));
    } else {
      out.println("param     " + key + "=" + value);
    }
  }

  private static String signer(ShowModelResponse shown) {
    return NodeId.of(shown.getSigned().getSigner().toByteArray()).toString();
  }

  private static String tensors(List<TensorSpec> specs) {
    return specs.stream().map(TensorSpec::toString).collect(Collectors.joining(" "));
  }
}
