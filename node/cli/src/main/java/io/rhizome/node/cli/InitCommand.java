// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome init --nodes N DIR} or {@code rhizome init --hosts A,B,C DIR}. */
@Command(
    name = "init",
    description = "Write the keys, the roster and the configuration of a new mesh.")
final class InitCommand implements Callable<Integer> {
  private static final int MAX_SHOWN = 5;

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "DIR", description = "A directory that is empty or absent.")
  Path dir = Path.of("");

  @ArgGroup(multiplicity = "1")
  Where where = new Where();

  /** The number of nodes on this machine, or the hosts of the nodes. */
  static final class Where {
    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, on this machine.")
    int nodes;

    @Option(
        names = "--hosts",
        split = ",",
        paramLabel = "HOST",
        description =
            "One node on each host: it listens on all addresses there and is known by that name."
                + " Its directory holds all that it needs.")
    List<String> hosts = List.of();
  }

  @Option(
      names = "--sites",
      split = ",",
      paramLabel = "SITE[:REGION]",
      description = "Sites, given to the nodes in turn; a region is its site's name unless given.")
  List<String> sites = List.of();

  @Option(
      names = "--api-port",
      defaultValue = "8001",
      description = "Client port of node 1 (${DEFAULT-VALUE}).")
  int apiPort;

  @Option(
      names = "--http-port",
      defaultValue = "8000",
      description = "Client HTTP port of node 1 (${DEFAULT-VALUE}).")
  int httpPort;

  @Option(
      names = "--mesh-port",
      defaultValue = "7700",
      description = "Mesh port of node 1, TCP and UDP (${DEFAULT-VALUE}).")
  int meshPort;

  @Option(
      names = "--port-step",
      defaultValue = "10",
      description = "From one node's ports to the next's (${DEFAULT-VALUE}).")
  int portStep;

  @Override
  public Integer call() throws IOException {
    boolean here = where.hosts.isEmpty();
    NewMeshFiles foundation =
        here
            ? NewMeshFiles.onLoopback(
                dir,
                where.nodes,
                sites,
                new NewMeshFiles.Ports(apiPort, httpPort, meshPort, portStep))
            : NewMeshFiles.onHosts(dir, where.hosts, sites, apiPort, httpPort, meshPort);
    foundation.write();
    int nodes = here ? where.nodes : where.hosts.size();
    PrintWriter out = spec.commandLine().getOut();
    out.println("founded a mesh of " + nodes + " in " + dir);
    out.println("  operator.key   lets its holder change things: keep it secret");
    if (here) {
      out.println("start each node, in a terminal of its own:");
    } else {
      out.println("  ca.pem         by it browsers and other clients recognise the nodes");
      out.println(
          "  ca.key         makes certificates for nodes: keep it as secret as operator.key");
      out.println("copy each node's directory to its host, and start it there:");
    }
    int shown = Math.min(nodes, MAX_SHOWN);
    for (int i = 1; i <= shown; i++) {
      String where = here ? "" : "   # on " + this.where.hosts.get(i - 1);
      out.println("  rhizome up " + dir.resolve(NewMeshFiles.nodeName(i)) + where);
    }
    if (nodes > shown) {
      out.println("  ... up to " + dir.resolve(NewMeshFiles.nodeName(nodes)));
    }
    String first = new Endpoint(here ? "127.0.0.1" : where.hosts.get(0), apiPort).toString();
    String as = " --node " + first + " --operator-key " + dir.resolve(NewMeshFiles.OPERATOR_KEY);
    out.println("then look at the mesh, and give it a model:");
    out.println("  rhizome nodes" + as);
    out.println("  rhizome model push FILE.onnx --name NAME" + as);
    if (!here) {
      out.println("and whoever is to use it a key:");
      out.println("  rhizome key create NAME" + as);
    }
    return 0;
  }
}
