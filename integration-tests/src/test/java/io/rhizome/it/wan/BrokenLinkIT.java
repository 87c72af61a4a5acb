// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Three voters at three sites, none behind a NAT. The link between the leader and one voter first
 * drops TCP, then everything in one direction as well, and then heals.
 */
final class BrokenLinkIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String POLICY = "/admin/v1/policy/status";

  private final Checkout checkout = Checkout.find();
  private final byte[] image = Files.readAllBytes(checkout.sevenImage());

  BrokenLinkIT() throws IOException {}

  @Test
  void policyRequestsPlacementAndReportsGoAroundABrokenLink() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    try (WanBed bed = WanBed.open()) {
      List<WanHost> hosts = new ArrayList<>();
      for (String site : List.of("a", "b", "c")) {
        hosts.add(bed.addSite(site, WanLink.ofMillis(5)).addHost());
      }
      try (WanMesh mesh = WanMesh.create(checkout, hosts)) {
        try {
          mesh.startAll();
          mesh.awaitMembers();
          breakAndHeal(bed, mesh);
        } finally {
          System.out.println(mesh.logTails());
        }
      }
    }
  }

  private void breakAndHeal(WanBed bed, WanMesh mesh) throws Exception {
    List<WanNode> others = new ArrayList<>();
    await(
        "a leader and two voters",
        () -> {
          others.clear();
          for (WanNode node : mesh.nodes()) {
            if (node.get(POLICY).body().contains("\"VOTER\"")) {
              others.add(node);
            }
          }
          return others.size() == 2;
        });
    WanNode voter = others.get(0);
    WanNode third = others.get(1);
    WanNode leader = mesh.nodes().stream().filter(node -> !others.contains(node)).toList().get(0);
    leader.pushDigits();
    String key = third.operate("key", "create", "leaked", "--role", "viewer").out().trim();
    mesh.awaitHolders(Digits.MODEL, 1);
    await("the key", () -> statusWith(voter, key) == 200);
    infer(voter);

    bed.cutTcp(leader.host(), voter.host());
    infer(voter);
    third.operate("key", "delete", key.split("\\.", -1)[1]);
    await("the revocation", () -> statusWith(voter, key) == 401 && statusWith(leader, key) == 401);

    bed.cutOneWay(voter.host(), leader.host());
    await("gossip's detour", () -> voter.operate("nodes").out().contains("via " + third.name()));
    infer(voter);
    voter
        .tryToApply("{kind: Placement, name: all, spec: {model: digits, replicas: {min: 3}}}")
        .orThrow();
    mesh.awaitHolders(Digits.MODEL, 3);
    for (WanNode end : List.of(voter, leader)) {
      await("reports", () -> end.tryToOperate("status", "--mesh").out().contains("3 requests"));
    }
    await("the problem", () -> problems(voter).contains(voter.name() + " cannot connect"));
    assertThat(voter.tryToOperate("status").out())
        .contains("node " + voter.name() + " cannot connect to node " + leader.name());

    bed.heal();
    await("the direct path", () -> !problems(voter).contains(voter.name() + " cannot connect"));
    third.host().site().cut();
    voter.operate("model", "load", Digits.MODEL, "--on", leader.name());
  }

  private void infer(WanNode entry) throws Exception {
    HttpResponse<String> answer = entry.post("/v2/models/digits/infer", image);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }

  private static int statusWith(WanNode node, String key) throws Exception {
    return node.http()
        .send(node.request(POLICY, key).build(), BodyHandlers.discarding())
        .statusCode();
  }

  private static String problems(WanNode node) throws Exception {
    return node.get("/admin/v1/problems").body();
  }

  private static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what).atMost(LIMIT).pollInterval(Duration.ofMillis(500)).until(condition);
  }
}
