// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.text.ConfigException;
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

/** {@code rhizome mesh init --nodes N DIR} or {@code rhizome mesh init --hosts A,B,C DIR}. */
@Command(
    name = "init",
    description = "Write the keys, the roster and the configuration of a new mesh.")
public final class InitCommand implements Callable<Integer> {
  private static final int MAX_SHOWN = 5;

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "DIR", description = "A directory that is empty or absent.")
  Path dir = Path.of("");

  @ArgGroup(multiplicity = "1")
  NodeLayout layout = new NodeLayout();

  /** The number of nodes on this machine, or the hosts of the nodes. */
  static final class NodeLayout {
    @Option(
        names = "--nodes",
        paramLabel = "N",
        description = "The number of nodes on this machine.")
    int nodes;

    @Option(
        names = "--hosts",
        split = ",",
        paramLabel = "HOST",
        description =
            "Create one node per host. Each node listens on all interfaces, advertises its host"
                + " name, and has a self-contained directory.")
    List<String> hosts = List.of();
  }

  @Option(
      names = "--names",
      split = ",",
      paramLabel = "NAME",
      description =
          "With --hosts: further hosts, domains and address ranges that the mesh's CA may sign for. It always may for those hosts, *.local and private addresses. Only a new CA can change the list.")
  List<String> names = List.of();

  @Option(
      names = "--sites",
      split = ",",
      paramLabel = "SITE[:REGION]",
      description =
          "Sites, assigned to the nodes round-robin. The region defaults to the site name. A region is not a residency zone: a Site document sets that.")
  List<String> sites = List.of();

  @Option(
      names = "--api-port",
      defaultValue = "8001",
      description = "Client gRPC port of node 1 (default: ${DEFAULT-VALUE}).")
  int apiPort;

  @Option(
      names = "--http-port",
      defaultValue = "8000",
      description = "Client HTTP port of node 1 (default: ${DEFAULT-VALUE}).")
  int httpPort;

  @Option(
      names = "--mesh-port",
      defaultValue = "7700",
      description = "Mesh port of node 1, TCP and UDP (default: ${DEFAULT-VALUE}).")
  int meshPort;

  @Option(
      names = "--port-step",
      defaultValue = "10",
      description = "Port offset between consecutive nodes (default: ${DEFAULT-VALUE}).")
  int portStep;

  @Option(
      names = "--no-default-placement",
      description = "Leave out the Placement that keeps a standby of every model.")
  boolean noDefaultPlacement;

  @Override
  public Integer call() throws IOException {
    boolean local = layout.hosts.isEmpty();
    if (local && !names.isEmpty()) {
      throw new ConfigException("--names needs --hosts, because a mesh on loopback has no CA");
    }
    NewMeshFiles files =
        local
            ? NewMeshFiles.onLoopback(
                dir,
                layout.nodes,
                sites,
                new NewMeshFiles.Ports(apiPort, httpPort, meshPort, portStep))
            : NewMeshFiles.onHosts(dir, layout.hosts, names, sites, apiPort, httpPort, meshPort);
    files.write();
    if (!noDefaultPlacement && !files.addDefaultPlacement()) {
      spec.commandLine()
          .getErr()
          .println(
              "warning: so many nodes leave no room for the default Placement; once they run, add it with: rhizome placement default");
    }
    int nodes = local ? layout.nodes : layout.hosts.size();
    PrintWriter out = spec.commandLine().getOut();
    out.println("founded a mesh of " + nodes + " in " + dir);
    out.println("  operator.key   authorizes changes to the mesh: keep it secret");
    if (local) {
      out.println("start each node, in a terminal of its own:");
    } else {
      out.println("  ca.pem         lets browsers and other clients verify the nodes");
      out.println("  ca.key         signs node certificates: keep it as secret as operator.key");
      out.println("                 it signs only for " + files.scope() + "; --names adds others");
      out.println("copy each node's directory to its host, and start it there:");
    }
    int shown = Math.min(nodes, MAX_SHOWN);
    for (int i = 1; i <= shown; i++) {
      String hostNote = local ? "" : "   # on " + layout.hosts.get(i - 1);
      out.println("  rhizome up " + dir.resolve(NewMeshFiles.nodeName(i)) + hostNote);
    }
    if (nodes > shown) {
      out.println("  ... up to " + dir.resolve(NewMeshFiles.nodeName(nodes)));
    }
    String first = new Endpoint(local ? "127.0.0.1" : layout.hosts.get(0), apiPort).toString();
    String as = " --node " + first + " --operator-key " + dir.resolve(NewMeshFiles.OPERATOR_KEY);
    out.println("then list the nodes, and attach an engine such as Ollama or push a model file:");
    out.println("  rhizome node ls" + as);
    out.println("  rhizome engine add http://127.0.0.1:11434" + as);
    out.println("  rhizome model push FILE.onnx --name NAME" + as);
    if (!local) {
      out.println("and create an API key for each client:");
      out.println("  rhizome key create NAME" + as);
    }
    return 0;
  }
}
