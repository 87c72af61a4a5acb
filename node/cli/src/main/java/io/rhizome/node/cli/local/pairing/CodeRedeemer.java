// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pairing;

import io.grpc.Status;
import io.rhizome.gossip.Endpoint;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.pairing.PairingClient;
import io.rhizome.node.policy.pairing.PairingCode;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the node that made a code, and redeems the code there.
 *
 * @param address that node's mesh port; null to search the local network
 */
public record CodeRedeemer(PairingCode code, @Nullable Endpoint address) {
  private static final int MESH_PORT = 7700;

  /** A node that was silent until it made the code announces itself within about ten seconds. */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(20);

  /** Bounds the work that forged announcements can cause. */
  private static final int MAX_ASKED = 256;

  /** Reads the arguments of a command; {@code address} may be empty. Sends nothing. */
  public static CodeRedeemer parse(String code, String address) {
    PairingCode parsed = PairingCode.parse(code);
    try {
      return new CodeRedeemer(
          parsed, address.isEmpty() ? null : NodeConfig.Listen.parseAdvertised(address, MESH_PORT));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "a code is followed by the address of the machine that made it, or by nothing: "
              + e.getMessage(),
          e);
    }
  }

  /** Runs the exchange under a key of this machine. Blocks. */
  public PairingClient.Grant redeem(
      Identity self, PairingPurpose purpose, String machine, PrintWriter progress)
      throws IOException, InterruptedException {
    NodeRuntime runtime = NodeRuntime.system();
    try (EventLoops loops = runtime.eventLoops(1)) {
      PairingClient client =
          new PairingClient(self, code, purpose, new Tunnels(System.getenv(), runtime), loops);
      if (address != null) {
        return client.finish(ask(client, address), machine);
      }
      progress.println("looking for the machine that made the code");
      return client.finish(search(client), machine);
    }
  }

  private static PairingClient.Begun ask(PairingClient client, Endpoint node)
      throws IOException, InterruptedException {
    try {
      return client.begin(node).get();
    } catch (ExecutionException e) {
      throw new IOException(
          Status.fromThrowable(e).getCode() == Status.Code.UNIMPLEMENTED
              ? "%s is not a mesh port; give the address that was printed with the code"
                  .formatted(node)
              : "%s gives no answer (%s); give the address that was printed with the code, and let that port through the machine's firewall"
                  .formatted(node, Status.fromThrowable(e).getCode()),
          e);
    }
  }

  /** Asks each node that it hears of, of whatever mesh, until one knows the code's id. */
  private static PairingClient.Begun search(PairingClient client)
      throws IOException, InterruptedException {
    CompletableFuture<PairingClient.Begun> found = new CompletableFuture<>();
    Set<Endpoint> asked = ConcurrentHashMap.newKeySet();
    Set<Endpoint> silent = ConcurrentHashMap.newKeySet();
    LanSearch search =
        LanSearch.start(heard -> {
          Endpoint node = heard.address();
          if (found.isDone() || asked.size() >= MAX_ASKED || !asked.add(node)) {
            return;
          }
          silent.add(node);
          var _ =
              client
                  .begin(node)
                  .whenComplete((begun, failure) -> {
                    if (failure == null && begun.knowsCode()) {
                      found.complete(begun);
                    } else if (failure == null) {
                      silent.remove(node);
                    }
                  });
        });
    try (search) {
      return found.get(SEARCH_TIME.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(explainSearch(asked, silent), e);
    }
  }

  private static String explainSearch(Set<Endpoint> asked, Set<Endpoint> silent) {
    String withAddress = "add the address that was printed with the code, after the code";
    if (asked.isEmpty()) {
      return "found no node on this network; check that `rhizome up` runs on the machine that made the code, and run `rhizome doctor` on both; otherwise "
          + withAddress;
    }
    if (!silent.isEmpty()) {
      return "the node at %s gives no answer, and no other has made this code; let that port through its machine's firewall, and run the same command again"
          .formatted(silent.iterator().next());
    }
    return "no node on this network has made this code. If its node has restarted, make another with `rhizome pair`; otherwise "
        + withAddress;
  }
}
