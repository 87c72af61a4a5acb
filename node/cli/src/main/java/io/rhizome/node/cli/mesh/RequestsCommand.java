// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.protocol.RequestIds;
import io.rhizome.node.protocol.RequestText;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ListRequestsRequest;
import io.rhizome.v1.ListRequestsResponse;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.RequestAttempt;
import io.rhizome.v1.RequestRecord;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome mesh requests}: finds requests at the nodes where they entered the mesh. */
@Command(
    name = "requests",
    description =
        "List recent slow and failed requests, or show the path and the times of one by its id.")
public final class RequestsCommand implements Callable<Integer> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

  /** The nodes are asked in turn, so a larger mesh needs a choice. */
  private static final int MAX_NODES = 32;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice node = new NodeChoice();
  @Mixin HistoryOptions history = new HistoryOptions();

  @Parameters(arity = "0..1", paramLabel = "ID", description = "An answer's header x-request-id.")
  String id = "";

  @Option(names = "--model", paramLabel = "NAME", description = "Only requests for this model.")
  String model = "";

  @Option(names = "--tenant", paramLabel = "NAME", description = "Only requests of this tenant.")
  String tenant = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Show the newest N requests (default: 50).")
  int limit = 50;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  private final List<RequestRecord> found = new ArrayList<>();
  private final List<String> asked = new ArrayList<>();

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new ConfigException("--limit must be at least 1, not " + limit);
    }
    if (!id.isEmpty() && !RequestIds.isAllowed(id)) {
      throw new ConfigException(
          "'%.130s' is no request id; give the value of an answer's header %s"
              .formatted(id, RequestIds.HEADER));
    }
    return node.node.readOrRetryAsOwner(this::run);
  }

  private int run() {
    ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
    ListRequestsRequest query =
        ListRequestsRequest.newBuilder()
            .setId(id)
            .setFromMillis(history.fromMillis(now))
            .setToMillis(history.toMillis(now))
            .setModel(model.isEmpty() ? "" : ModelNaming.meshName(model))
            .setTenant(tenant)
            .setLimit(limit)
            .build();
    try (NodeClient client = node.connect()) {
      entries(client.nodes()).forEach(entry -> ask(client, entry, query));
    }
    found.sort(Comparator.comparingLong(RequestRecord::getTimeMillis));
    List<RequestRecord> newest = found.subList(Math.max(0, found.size() - limit), found.size());
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(
          Json.document(Json.of(ListRequestsResponse.newBuilder().addAllRequests(newest).build())));
    } else if (!id.isEmpty()) {
      newest.forEach(request -> printOne(request, now.getZone(), out));
    } else if (!newest.isEmpty()) {
      printList(newest, now.getZone(), out);
    }
    if (newest.isEmpty() && !asked.isEmpty()) {
      warn(describeNothing());
    }
    return asked.isEmpty() || (newest.isEmpty() && !id.isEmpty()) ? ExitStatus.FAILED : 0;
  }

  private String describeNothing() {
    String nodes = Table.cell(asked, ", ");
    return id.isEmpty()
        ? "no slow or failed request is kept at " + nodes
        : ("no request %s is kept at %s. It was refused for its key, is no inference, has not ended,"
                + " or has given way to newer ones; quick ones go first")
            .formatted(id, nodes);
  }

  /** Returns the nodes at which the requests may have entered. */
  private List<NodeInfo> entries(List<NodeInfo> known) {
    if (node.isNamed()) {
      return known.stream().filter(NodeInfo::getSelf).toList();
    }
    List<NodeInfo> makers =
        known.stream()
            .filter(info -> RequestIds.entryOf(id).filter(info.getNodeId()::startsWith).isPresent())
            .toList();
    if (!makers.isEmpty()) {
      return makers;
    }
    List<NodeInfo> chosen =
        known.stream()
            .filter(info -> has(info, "site", history.site) && has(info, "region", history.region))
            .toList();
    if (chosen.isEmpty() || chosen.size() > MAX_NODES) {
      throw new ConfigException(
          "%d nodes match, but 1 to %d can be asked; choose with --site, --region or --on"
              .formatted(chosen.size(), MAX_NODES));
    }
    return chosen;
  }

  private static boolean has(NodeInfo info, String label, @Nullable String wanted) {
    return wanted == null || wanted.equals(info.getLabelsOrDefault(label, ""));
  }

  private void ask(NodeClient client, NodeInfo entry, ListRequestsRequest query) {
    String name = NodeChoice.name(entry);
    if (!NodeChoice.isUp(entry)) {
      warn("node %s is away; the requests that entered there show once it is back".formatted(name));
      return;
    }
    try (NodeClient other = entry.getSelf() ? null : node.node.connectTo(entry)) {
      found.addAll(
          (other == null ? client : other).requests().listRequests(query).getRequestsList());
      asked.add(name);
    } catch (StatusRuntimeException e) {
      boolean old = e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
      warn(
          "node %s was not searched: %s"
              .formatted(
                  name,
                  old ? "it, or the node that was called, runs release 0.6" : ErrorText.of(e)));
    }
  }

  private void warn(String text) {
    spec.commandLine().getErr().println(text);
  }

  private static String time(RequestRecord request, ZoneId zone) {
    return TIME.format(Instant.ofEpochMilli(request.getTimeMillis()).atZone(zone));
  }

  private static void printList(List<RequestRecord> requests, ZoneId zone, PrintWriter out) {
    Table table =
        new Table(
            "TIME (" + zone.getId() + ")",
            "ID",
            "KEY",
            "MODEL",
            "ENTERED AT",
            "ANSWERED BY",
            "TOOK",
            "QUEUE",
            "OUTCOME");
    for (RequestRecord request : requests) {
      table.row(
          time(request, zone),
          request.getId(),
          request.getKey(),
          RequestText.model(request),
          request.getEntry(),
          String.join(",", RequestText.answeredBy(request)),
          RequestText.duration(request.getTotalMicros()),
          request.hasParts() ? RequestText.duration(request.getParts().getQueueMicros()) : "",
          RequestText.outcome(request));
    }
    table.print(out);
  }

  private static void printOne(RequestRecord request, ZoneId zone, PrintWriter out) {
    Table table = new Table("request", request.getId());
    table.row(
        "entered",
        "%s (%s) at %s".formatted(time(request, zone), zone.getId(), request.getEntry()));
    table.row(
        "key",
        request.getKey()
            + (request.getTenant().isEmpty() ? "" : " of tenant " + request.getTenant()));
    table.row("model", RequestText.model(request));
    table.row("outcome", RequestText.outcome(request));
    table.row(
        "took", RequestText.duration(request.getTotalMicros()) + ": " + RequestText.parts(request));
    if (request.getInputTokens() + request.getOutputTokens() > 0) {
      String first =
          request.getOutputTokens() == 0
              ? ""
              : ", the first after " + RequestText.duration(request.getFirstTokenMicros());
      table.row(
          "tokens",
          "%d in, %d out%s".formatted(request.getInputTokens(), request.getOutputTokens(), first));
    }
    for (RequestAttempt attempt : request.getAttemptsList()) {
      table.row(
          "path",
          "%s%s: began after %s, %s after %s more"
              .formatted(
                  RequestText.path(request, attempt),
                  attempt.getModel().equals(request.getModel()) ? "" : " for " + attempt.getModel(),
                  RequestText.duration(attempt.getStartMicros()),
                  attempt.getOutcome(),
                  RequestText.duration(attempt.getMicros())));
    }
    if (!request.getTraceId().isEmpty()) {
      table.row("trace", request.getTraceId());
    }
    table.print(out);
    out.println();
  }
}
