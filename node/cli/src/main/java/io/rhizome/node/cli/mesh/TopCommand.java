// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.Json;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.GetOverviewResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome mesh top}: shows the mesh's load and traffic, live. */
@Command(
    name = "top",
    description = "Show the load and traffic of the whole mesh, live.",
    footer = {
      "Keys: q quits, s changes the order of nodes.",
      "RTT: round-trip time from the node marked *. LOAD: requests in flight / workers.",
      "WAIT: expected queue delay. RUN: typical service time. RSS: process memory.",
      "REQ/S: requests served. ERR/S: requests failed."
    })
public final class TopCommand implements Callable<Integer> {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(
      names = "--sort",
      paramLabel = "ORDER",
      description = "The order of nodes: name (default), requests or latency.")
  TopView.Order order = TopView.Order.NAME;

  @Option(
      names = "--once",
      description = "Measure for a second, print and exit. The default without a terminal.")
  boolean once;

  @Option(names = "--json", description = "Print JSON, once.")
  boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    try (NodeClient client = node.connect()) {
      GetOverviewResponse first = fetch(client);
      Optional<FullScreen> terminal = once || json ? Optional.empty() : FullScreen.open();
      if (terminal.isEmpty()) {
        // Rates cover the time between two requests.
        Thread.sleep(INTERVAL.toMillis());
        print(fetch(client), out);
      } else {
        try (FullScreen screen = terminal.get()) {
          follow(client, first, screen);
        }
      }
      return 0;
    }
  }

  private void print(GetOverviewResponse overview, PrintWriter out) {
    if (json) {
      out.println(Json.document(Json.of(overview)));
    } else {
      new TopView(overview).lines(order, Integer.MAX_VALUE).forEach(out::println);
    }
  }

  /** Redraws until the user quits. Keeps the last overview while the node does not answer. */
  private void follow(NodeClient client, GetOverviewResponse first, FullScreen screen)
      throws IOException {
    TopView view = new TopView(first);
    long updatedNanos = System.nanoTime();
    String problem = "";
    while (true) {
      List<String> lines = new ArrayList<>(view.lines(order, screen.rows() - 1));
      lines.add(
          0,
          problem.isEmpty()
              ? "rhizome mesh top at %s   q: quit   s: sort (%s)"
                  .formatted(client.address(), order.name().toLowerCase(Locale.ROOT))
              : problem);
      screen.draw(lines);
      int key = screen.awaitKey(INTERVAL);
      if (key == 'q') {
        return;
      }
      if (key == 's') {
        order = order.next();
      }
      try {
        view = new TopView(fetch(client));
        updatedNanos = System.nanoTime();
        problem = "";
      } catch (StatusRuntimeException e) {
        problem =
            "%d s old: %s"
                .formatted(
                    TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - updatedNanos),
                    ErrorText.of(e));
      }
    }
  }

  private static GetOverviewResponse fetch(NodeClient client) {
    return client.admin().getOverview(GetOverviewRequest.getDefaultInstance());
  }
}
