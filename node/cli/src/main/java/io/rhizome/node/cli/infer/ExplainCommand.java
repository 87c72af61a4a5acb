// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ExplainRequest;
import io.rhizome.v1.ExplainResponse;
import io.rhizome.v1.ExplainedChange;
import io.rhizome.v1.ExplainedFallback;
import io.rhizome.v1.ExplainedHolder;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.ShowModelRequest;
import io.rhizome.v1.ShowModelResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome model explain}: explains a routing decision. Exits 1 if no node can serve the
 * request.
 */
@Command(
    name = "explain",
    description = "Show how a request for a model would be routed, without sending it.")
public final class ExplainCommand implements Callable<Integer> {
  /** Leaves room for the other fields in the 256 KiB that a node accepts. */
  private static final int MAX_BODY_BYTES = 250 << 10;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Option(
      names = {"--version", "--model-version"},
      paramLabel = "N",
      description = "The model version (default: the current one).")
  long version;

  @Option(
      names = "--from",
      paramLabel = "NODE",
      description = "The entry node's name or id (default: --node).")
  String from = "";

  @Option(
      names = "--origin",
      paramLabel = "REGION",
      description = "The request's origin region (default: the entry node's region).")
  String origin = "";

  @Option(names = "--tenant", paramLabel = "NAME", description = "The request's tenant.")
  String tenant = "";

  @Option(
      names = "--class",
      paramLabel = "CLASS",
      description = "interactive, standard or batch (default: standard).")
  String priority = "";

  @Option(names = "--bytes", paramLabel = "N", description = "The request's size (default: 1000).")
  long bytes;

  @Option(
      names = "--rows",
      paramLabel = "N",
      description = "The number of its passages, images or seconds of sound (default: 1).")
  int rows = 1;

  @Option(
      names = "--body",
      paramLabel = "FILE",
      description =
          "The JSON body of a chat or completion; shows the share that engines have cached.")
  @Nullable Path body;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    if (rows < 1) {
      throw new ParameterException(spec.commandLine(), "--rows must be at least 1, not " + rows);
    }
    ExplainResponse response;
    Optional<ShowModelResponse> runtime;
    try (NodeClient client = node.connect()) {
      if (from.isEmpty()) {
        response = ask(client);
      } else {
        try (NodeClient entry = node.connectTo(entry(client))) {
          response = ask(entry);
        }
      }
      runtime = askForRuntime(client, response);
    }
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      ObjectNode tree = Json.of(response);
      runtime.ifPresent(
          shown -> tree.put("runtime", shown.getRuntime()).put("precision", shown.getPrecision()));
      out.println(Json.document(tree));
    } else {
      print(response, out);
      runtime.ifPresent(shown ->
          out.printf(
              "the chosen node computes it with %s in %s%n",
              shown.getRuntime(), shown.getPrecision()));
    }
    boolean fallsBack = response.getFallbacksList().stream().anyMatch(ExplainedFallback::getChosen);
    return response.getChosen().isEmpty() && !fallsBack ? ExitStatus.FAILED : 0;
  }

  /** Only the chosen node knows its runtime. The explanation holds even if it does not tell. */
  private Optional<ShowModelResponse> askForRuntime(NodeClient client, ExplainResponse response) {
    if (response.getChosen().isEmpty()
        || response.getVersion() == 0
        || !response.getContinuation().isEmpty()) {
      return Optional.empty();
    }
    ShowModelRequest request =
        ShowModelRequest.newBuilder()
            .setName(response.getModel())
            .setVersion(response.getVersion())
            .build();
    try (NodeClient chosen =
        node.connectTo(NodeChoice.choose(client.nodes(), response.getChosen()))) {
      return Optional.of(chosen.admin().showModel(request))
          .filter(shown -> !shown.getRuntime().isEmpty());
    } catch (StatusRuntimeException | ConfigException e) {
      return Optional.empty();
    }
  }

  private NodeInfo entry(NodeClient client) {
    return NodeChoice.choose(client.nodes(), from);
  }

  private ExplainResponse ask(NodeClient client) {
    return client
        .admin()
        .explain(
            ExplainRequest.newBuilder()
                .setModel(ModelNaming.meshName(model))
                .setVersion(version)
                .setOrigin(origin)
                .setTenant(tenant)
                .setPriority(priority)
                .setBytes(bytes)
                .setRows(rows)
                .setBody(readBody())
                .build());
  }

  private ByteString readBody() {
    if (body == null) {
      return ByteString.EMPTY;
    }
    try (InputStream in = Files.newInputStream(body)) {
      byte[] read = in.readNBytes(MAX_BODY_BYTES + 1);
      if (read.length == 0 || read.length > MAX_BODY_BYTES) {
        throw new ParameterException(
            spec.commandLine(),
            "--body: %s must have 1 to %d bytes".formatted(body, MAX_BODY_BYTES));
      }
      return ByteString.copyFrom(read);
    } catch (IOException e) {
      throw new ParameterException(
          spec.commandLine(), "--body: " + body + " is not a readable file", e);
    }
  }

  private void print(ExplainResponse response, PrintWriter out) {
    if (response.getHoldersCount() > 0) {
      Table table =
          new Table(
              "NODE", "VERSION", "VERDICT", "TOTAL", "NETWORK", "QUEUE", "SERVICE", "LOAD",
              "HEARD");
      for (ExplainedHolder holder : response.getHoldersList()) {
        long total =
            holder.getNetworkMicros()
                + holder.getTransferMicros()
                + holder.getQueueMicros()
                + holder.getServiceMicros();
        table.row(
            holder.getName(),
            Long.toString(holder.getVersion()),
            holder.getVerdict(),
            millis(total),
            millis(holder.getNetworkMicros()),
            millis(holder.getQueueMicros()),
            millis(holder.getServiceMicros()),
            holder.getInFlight() + " of " + holder.getLimit(),
            holder.getLoadAgeMicros() < 0 ? "never" : millis(holder.getLoadAgeMicros()) + " ago");
      }
      table.print(out);
    }
    for (ExplainedHolder holder : response.getHoldersList()) {
      if (!holder.getPathReason().isEmpty()) {
        out.printf(
            "path to %s: %s (%s)%n", holder.getName(), holder.getPath(), holder.getPathReason());
      }
    }
    if (body != null && response.getHoldersCount() > 0) {
      out.println("cached share of the prompt: " + cachedShares(response));
    }
    out.println(outcome(response));
    for (ExplainedFallback other : response.getFallbacksList()) {
      out.println(
          other.getChosen()
              ? "the request would fall back to %s, %s"
                  .formatted(other.getModel(), other.getVerdict())
              : "fallback %s: %s".formatted(other.getModel(), other.getVerdict()));
    }
    if (response.getSharedByCount() > 1) {
      out.println(
          "texts or images would be shared by " + String.join(", ", response.getSharedByList()));
    }
    if (!response.getContinuation().isEmpty()) {
      out.println(response.getContinuation());
    }
    for (ExplainedChange change : response.getChangesList()) {
      out.println(change.getName() + " would be chosen " + change.getCondition());
    }
  }

  private static String cachedShares(ExplainResponse response) {
    return response.getHoldersList().stream()
        .map(holder -> holder.getName() + " " + Math.round(100 * holder.getCachedShare()) + "%")
        .collect(Collectors.joining(", "));
  }

  private static String outcome(ExplainResponse response) {
    String router = " (router " + response.getRouter() + ")";
    if (response.getChosen().isEmpty()) {
      // A node of release 0.6 gives only the code.
      String reason =
          response.getRefusalReason().isEmpty()
              ? response.getRefusal()
              : response.getRefusalReason();
      return "no node can serve it: " + reason + router;
    }
    String chosen =
        response.getHoldersList().stream()
            .filter(holder -> holder.getNodeId().equals(response.getChosen()))
            .map(ExplainedHolder::getName)
            .findFirst()
            .orElse(response.getChosen());
    String where =
        response.getChosen().equals(response.getNodeId())
            ? "it would run here, on " + chosen
            : "it would go to " + chosen;
    String relay =
        response.getRelay().isEmpty()
            ? ""
            : ", relayed by " + NodeChoice.shortId(response.getRelay());
    return where + relay + router;
  }

  private static String millis(long micros) {
    return String.format(Locale.ROOT, "%.2f ms", micros / 1000.0);
  }
}
