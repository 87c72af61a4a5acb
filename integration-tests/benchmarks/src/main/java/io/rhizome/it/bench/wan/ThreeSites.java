// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.InferResponses;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.faults.TimerRequest;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import io.rhizome.v1.ListNodesRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** A running mesh in the sites a, b and c, with two nodes each. */
public record ThreeSites(WanMesh mesh) implements MeshRow.Workload {
  static final List<String> NAMES = List.of("a", "b", "c");
  static final String MODEL = "timer";
  static final Duration RUN_TIME = Duration.ofMillis(10);

  /** The limit for a state that a row starts from. */
  private static final Duration SETTLE_LIMIT = Duration.ofMinutes(3);

  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final int NODES_IN_A_SITE = 2;
  private static final WanLink LINK_A = WanLink.ofMillis(10);
  private static final WanLink LINK_B = WanLink.ofMillis(40);
  private static final WanLink LINK_C = WanLink.ofMillis(120);

  /** Starts six founders that all reach each other. */
  public static ThreeSites reachable(Checkout checkout) throws IOException, InterruptedException {
    return start(
        WanMesh.create(
            checkout,
            bed ->
                addHosts(
                    List.of(
                        bed.addSite("a", LINK_A),
                        bed.addSite("b", LINK_B),
                        bed.addSite("c", LINK_C)))),
        List.of());
  }

  /** Starts two founders in a. The nodes of b and c join from behind NATs with the same subnet. */
  static ThreeSites behindNats(Checkout checkout) throws IOException, InterruptedException {
    WanMesh mesh = WanMesh.create(checkout, fresh -> addHosts(List.of(fresh.addSite("a", LINK_A))));
    WanBed bed = mesh.bed();
    return start(
        mesh,
        mesh.setUp(
            () -> addHosts(List.of(bed.addNatSite("b", LINK_B), bed.addNatSite("c", LINK_C)))));
  }

  private static List<WanHost> addHosts(List<WanSite> sites)
      throws IOException, InterruptedException {
    List<WanHost> hosts = new ArrayList<>();
    for (int i = 0; i < NODES_IN_A_SITE; i++) {
      for (WanSite site : sites) {
        hosts.add(site.addHost());
      }
    }
    return hosts;
  }

  /** Starts one mesh at a time: the starts of all rows at once would overload a small machine. */
  private static synchronized ThreeSites start(WanMesh mesh, List<WanHost> joining)
      throws IOException, InterruptedException {
    return mesh.setUp(() -> {
      mesh.startAll();
      for (WanHost host : joining) {
        mesh.join(host);
      }
      mesh.awaitMembers();
      return new ThreeSites(mesh);
    });
  }

  public Checkout checkout() {
    return mesh.checkout();
  }

  public WanBed bed() {
    return mesh.bed();
  }

  /** Returns the node on a host such as a1. */
  public WanNode node(String host) {
    return mesh.nodeOn(host);
  }

  /** Returns the site a, b or c. */
  public WanSite site(String name) {
    return node(name + 1).host().site();
  }

  /** Returns the names of a site's nodes. */
  Set<String> namesIn(WanSite site) {
    return mesh.nodes().stream()
        .filter(node -> node.host().site().equals(site))
        .map(WanNode::name)
        .collect(Collectors.toSet());
  }

  /** Returns the site of each voter, as a1 knows them. */
  List<String> voterSites() throws IOException, InterruptedException {
    List<String> ids = new ArrayList<>();
    JsonNode status = node("a1").tryToOperate("policy", "status", "--json").json();
    status.path("voters").forEach(id -> ids.add(id.asText()));
    List<String> found = new ArrayList<>();
    for (WanNode node : mesh.nodes()) {
      if (ids.contains(node.process().key().id().toString())) {
        found.add(node.host().site().name());
      }
    }
    return found;
  }

  void awaitVoterInEachSite() {
    require("a voter in each site", () -> voterSites().containsAll(NAMES));
  }

  /** Pushes the timer model to a node, and waits until all nodes know. */
  public void pushModel(WanNode holder) throws IOException, InterruptedException {
    mesh.pushBuiltInAs(
        mesh.nodes().indexOf(holder) + 1, MODEL, "timer", "service_millis=" + RUN_TIME.toMillis());
    mesh.awaitHolders(MODEL, 1);
  }

  /** Has a Placement put the timer model on every node. */
  void placeModelEverywhere() throws IOException, InterruptedException {
    int nodes = mesh.nodes().size();
    pushModel(node("a1"));
    node("a1")
        .tryToApply(
            "{kind: Placement, name: %s, spec: {model: %s, replicas: {min: %d}}}"
                .formatted(MODEL, MODEL, nodes))
        .orThrow();
    mesh.awaitHolders(MODEL, nodes);
  }

  /** Sends a small request to a node, and returns the name of the node that served it. */
  public static String infer(WanNode entry) throws IOException, InterruptedException {
    return InferResponses.servedBy(
        entry.client().infer(TimerRequest.of(MODEL, Float.BYTES), REQUEST_LIMIT));
  }

  /** Returns the names of the members that the observer gives this status, such as DEAD. */
  static Set<String> membersSeenAs(String status, WanNode observer)
      throws IOException, InterruptedException {
    return observer
        .client()
        .admin(REQUEST_LIMIT)
        .listNodes(ListNodesRequest.getDefaultInstance())
        .getNodesList()
        .stream()
        .filter(member -> member.getStatus().equals(status))
        .map(member -> member.getLabelsOrDefault("name", member.getNodeId()))
        .collect(Collectors.toSet());
  }

  /** Returns the seconds until the condition holds, or NaN if it does not within the limit. */
  public static double secondsUntil(Duration limit, Callable<Boolean> condition) {
    long began = System.nanoTime();
    try {
      Awaitility.await()
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollInterval(POLL_INTERVAL)
          .pollDelay(Duration.ZERO)
          .atMost(limit)
          .until(condition);
      long nanos = System.nanoTime() - began;
      return nanos <= limit.toNanos() ? nanos / 1e9 : Double.NaN;
    } catch (ConditionTimeoutException e) {
      return Double.NaN;
    }
  }

  /** Waits for a state that a row starts from, or aborts the row. */
  public static void require(String state, Callable<Boolean> condition) {
    require(state, SETTLE_LIMIT, condition);
  }

  /** Waits up to {@code limit} for a state without which the row cannot go on. */
  public static void require(String state, Duration limit, Callable<Boolean> condition) {
    if (Double.isNaN(secondsUntil(limit, condition))) {
      throw new IllegalStateException("waited " + limit.toSeconds() + " s for " + state);
    }
  }
}
