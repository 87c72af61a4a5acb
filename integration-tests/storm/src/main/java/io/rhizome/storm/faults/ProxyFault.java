// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.activities.Members;
import io.rhizome.storm.edges.ConnectProxy;
import io.rhizome.storm.edges.StandIn;
import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LoneModel;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * A node loses power, and starts in a network that lets it reach its peers only through a proxy. If
 * nothing else fails, it must see all members alive within a minute, and then serve their models.
 * It keeps the proxy's variable afterwards.
 */
final class ProxyFault implements Fault {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration CHECK_PAUSE = Duration.ofSeconds(2);

  private final LinkFaults links;
  private final Map<String, StandIn> proxies = new HashMap<>();

  ProxyFault(LinkFaults links) {
    this.links = links;
  }

  /** Names a node's proxy. Each node has its own, so that a cut can include its tunnels. */
  static String proxyOf(MeshNode node) {
    return "proxy-of-" + node.name();
  }

  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws IOException {
    MeshNode node = Stage.pick(stage.untouched(), random).orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    StandIn proxy =
        proxies.computeIfAbsent(
            proxyOf(node),
            name -> new StandIn(stage, "proxy", name, node.site(), ConnectProxy::listen));
    Outage off = stage.record(ProcessFaults.cutPower(stage, List.of(node), random));
    node.host().setVariable("HTTPS_PROXY", ConnectProxy.url(proxy.address()));
    CompletableFuture<Void> back =
        stage.world().spawn("proxy", () -> startAndCheck(stage, node, off));
    return Optional.of(links.cutAllButProxy(stage, node, back::join));
  }

  private static void startAndCheck(Stage stage, MeshNode node, Outage off) throws Exception {
    World world = stage.world();
    world.pass(CHECK_PAUSE);
    off.end(world);
    for (Duration end = world.now().plus(LIMIT);
        world.now().compareTo(end) < 0;
        world.pass(CHECK_PAUSE)) {
      if (Members.countAlive(stage, node) >= stage.members().size()) {
        world.reached("a node finds its mesh through a proxy");
        checkRequest(stage, node, off);
        return;
      }
    }
    if (isOnlyFault(stage, node, off)) {
      world.violation("a node finds its mesh through a proxy", node.name());
    }
  }

  /** Sends a request into the node's tunnels, or out of them if the node holds the only copy. */
  private static void checkRequest(Stage stage, MeshNode node, Outage off) {
    if (!LoneModel.MODEL.wasPushed(stage)) {
      return;
    }
    stage.world().pass(Stage.GRACE);
    MeshNode entry = node.equals(LoneModel.holder(stage)) ? stage.permanent().get(1) : node;
    Inference request = Inference.overRest(stage, entry, LoneModel.MODEL.name());
    if (request.wasAnsweredBy(LoneModel.MODEL)) {
      stage.world().reached("a request passes through a proxy");
    } else if (isOnlyFault(stage, node, off)) {
      stage.world().violation("a request passes through a proxy", request.toString());
    }
  }

  /** The two outages of this fault are the loss of power and the cut links. */
  private static boolean isOnlyFault(Stage stage, MeshNode node, Outage off) {
    return stage.members().contains(node) && stage.outagesSince(off.start()).size() == 2;
  }
}
