// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.Nightly;
import io.rhizome.it.PortPlan;
import io.rhizome.it.wan.NodeUplinks;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** Tests policy writes between voters with a 600 ms round trip and 5% packet loss. */
final class SlowLinkIT {
  private static final int NODES = 3;

  /** Each packet crosses two such links. */
  private static final WanLink LINK = WanLink.ofMillis(150).withLoss(0.025);

  private static final int ATTEMPTS = 3;
  private static final Duration GROWN = Duration.ofMinutes(3);
  private static final Duration HERE = Duration.ofMinutes(1);

  /** Each node writes once at least. */
  private static final Duration WRITING = Nightly.only(Duration.ofMinutes(1));

  @Test
  void writesPolicyOverSlowAndLossyLinks() throws IOException, InterruptedException {
    WanBed.missing().ifPresent(Assumptions::abort);
    PortPlan ports = PortPlan.free(NODES, new Random());
    try (LocalMesh mesh = LocalMesh.create(Checkout.find(), NODES, List.of(), ports);
        NodeUplinks uplinks = NodeUplinks.open(mesh, ports, LINK)) {
      mesh.useQuickJit();
      mesh.startAll();
      try {
        Awaitility.await().atMost(GROWN).until(() -> voters(mesh) == NODES);
        long term = term(mesh);
        long end = System.nanoTime() + WRITING.toNanos();
        int written = 0;
        int unanswered = 0;
        while (written < NODES || System.nanoTime() - end < 0) {
          unanswered += write(mesh, written % NODES + 1, written);
          written++;
        }
        long lost = uplinks.host(1).site().droppedPackets();
        System.out.printf(
            "%d writes, %d asked for again, %d packets of node-1 lost%n",
            written, unanswered, lost);
        assertThat(lost).as("packets lost").isPositive();
        assertThat(term(mesh)).as("no leader was given up").isEqualTo(term);
        for (int i = 1; i <= NODES; i++) {
          int node = i;
          String last = "\"region\":\"r" + (written - 1) + "\"";
          Awaitility.await().atMost(HERE).until(() -> site(mesh, node).contains(last));
        }
      } catch (Throwable e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  private static JsonNode status(LocalMesh mesh) throws IOException, InterruptedException {
    return mesh.ask(1, "policy", "status", "--json").orThrow().json();
  }

  private static int voters(LocalMesh mesh) throws IOException, InterruptedException {
    return status(mesh).get("voters").size();
  }

  private static long term(LocalMesh mesh) throws IOException, InterruptedException {
    long term = status(mesh).get("term").asLong();
    assertThat(term).isPositive();
    return term;
  }

  /**
   * Writes a resource and returns the number of retries. Repeated packet loss can cause timeouts or
   * make peers appear dead, and a node that has not yet seen the last write reports a conflict.
   */
  private static int write(LocalMesh mesh, int node, int number)
      throws IOException, InterruptedException {
    Path file = mesh.directory().resolve("far.yaml");
    Files.writeString(
        file, "kind: Site\nname: far\nspec:\n  tier: edge\n  region: r%d\n".formatted(number));
    for (int again = 0; again < ATTEMPTS; again++) {
      Command apply = mesh.tryToOperate(node, "apply", "-f", file.toString());
      if (apply.exit() == 0) {
        return again;
      }
      assertThat(apply.err())
          .containsAnyOf("in time", "no quorum", "no voter is reachable", "expected version");
    }
    throw new IllegalStateException("write %d was not answered in time".formatted(number));
  }

  private static String site(LocalMesh mesh, int node) throws IOException, InterruptedException {
    return mesh.operate(node, "policy", "ls", "Site/far", "--json").out().replace(" ", "");
  }
}
