// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.PageOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyStatusResponse;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome policy status}: shows the voters, the leader and each node's lag. */
@Command(
    name = "status",
    description = "Show voters, leader, term, and each node's version and lag.")
final class PolicyStatusCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Mixin PageOption page = new PageOption();

  @Override
  public Integer call() {
    try (NodeClient client = node.connect()) {
      PolicyStatuses all = PolicyStatuses.ask(node, client, this::onPage);
      PrintWriter out = spec.commandLine().getOut();
      if (json) {
        out.println(json(all));
      } else {
        print(all, out);
      }
      return 0;
    }
  }

  /** The nodes to ask and to list. If they fill several pages, those that are away come first. */
  private List<NodeInfo> onPage(List<NodeInfo> nodes) {
    if (json && !page.isSet()) {
      return nodes;
    }
    return page.select(
        nodes.size() <= PageOption.ROWS
            ? nodes
            : nodes.stream().sorted(Comparator.comparing(NodeChoice::isUp)).toList());
  }

  /** The nodes on the page, and the voters. */
  private List<NodeInfo> listed(PolicyStatuses all) {
    Stream<NodeInfo> voters =
        all.nodes().stream().filter(info -> all.here().getVotersList().contains(info.getNodeId()));
    return Stream.concat(onPage(all.nodes()).stream(), voters).distinct().toList();
  }

  private void print(PolicyStatuses all, PrintWriter out) {
    PolicyStatusResponse here = all.here();
    String voters =
        here.getVotersList().stream().map(NodeChoice::shortId).collect(Collectors.joining(", "));
    String leader =
        here.getLeader().isEmpty() ? "none known" : NodeChoice.shortId(here.getLeader());
    out.println("mesh     " + here.getMesh());
    out.println("voters   " + voters);
    out.println("leader   " + leader);
    out.println("term     " + here.getTerm());
    out.println("version  " + here.getVersion());
    out.println(
        "trust    "
            + (here.getProtected()
                ? "protected: every node verifies policy"
                : "not protected yet, so most changes are refused; run: rhizome policy protect"));
    if (here.getEpoch() > 0) {
      out.println(
          "epoch    "
              + here.getEpoch()
              + ", begun by "
              + all.name(here.getEpochNode())
              + " alone when a majority was lost");
    }
    all.quorumProblem().ifPresent(trouble -> out.println("TROUBLE  " + trouble));
    all.warnings().forEach(warning -> out.println("WARNING  " + warning));
    long newest = all.newest();
    Table table = new Table("NODE", "ID", "ROLE", "VERSION", "LAG", "AGE");
    for (NodeInfo info : listed(all)) {
      String name = NodeChoice.name(info);
      String id = NodeChoice.shortId(info.getNodeId());
      PolicyStatusResponse status = all.answers().get(info.getNodeId());
      if (status == null) {
        table.row(name, id, "no answer", "", "", "");
        continue;
      }
      table.row(
          name,
          id,
          status.getRole().toLowerCase(Locale.ROOT),
          Long.toString(status.getVersion()),
          Long.toString(newest - status.getVersion()),
          status.hasAgeMillis() ? status.getAgeMillis() + " ms" : "never current");
    }
    table.print(out);
    page.printFooter(out, all.nodes().size(), PageOption.ROWS);
  }

  private Json.Document json(PolicyStatuses all) {
    ObjectNode root = Json.of(all.here());
    all.quorumProblem().ifPresent(trouble -> root.put("trouble", trouble));
    if (!all.warnings().isEmpty()) {
      root.put("warning", String.join("\n", all.warnings()));
    }
    var nodes = root.putArray("nodes");
    for (NodeInfo info : listed(all)) {
      ObjectNode one = nodes.addObject().put("node_id", info.getNodeId());
      one.put("name", info.getLabelsOrDefault("name", ""));
      PolicyStatusResponse status = all.answers().get(info.getNodeId());
      one.put("answered", status != null);
      if (status != null) {
        one.put("role", status.getRole())
            .put("version", status.getVersion())
            .put("epoch", status.getEpoch())
            .put("lag", all.newest() - status.getVersion());
      }
    }
    return Json.document(root);
  }
}
