// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The sites port and ship of one region, with a receiver of alerts. Nothing runs until {@link
 * #start}.
 */
final class TelemetrySites implements MeshRow.Mesh {
  static final String MODEL = "timer";
  static final String RECEIVER =
      "{kind: Receiver, name: eu, spec: {url: 'http://127.0.0.1:%d/hook'}}";
  private static final int INBOX_PORT = 9000;
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final String SITES =
      """
      {kind: Site, name: port, spec: {tier: edge, region: eu}}
      ---
      {kind: Site, name: ship, spec: {tier: edge, region: eu, links: [{to: port, pricePerGb: %d}]}}
      ---
      """;

  final Checkout checkout;
  final TelemetryInbox inbox = new TelemetryInbox();
  private @Nullable WanMesh mesh;

  TelemetrySites(Checkout checkout) throws IOException {
    this.checkout = checkout;
  }

  /**
   * Starts the nodes, with a model on port1 and ship1.
   *
   * @param traces true to send spans to a collector at port
   */
  void start(int pricePerGb, boolean traces) throws IOException, InterruptedException {
    WanMesh created =
        WanMesh.create(
            checkout,
            bed -> {
              WanSite port = bed.addSite("port", WanLink.ofMillis(10));
              WanSite ship = bed.addSite("ship", WanLink.ofMillis(40));
              return List.of(
                  port.addHost(), port.addHost(), port.addHost(), ship.addHost(), ship.addHost());
            });
    mesh = created;
    for (WanNode node : created.nodes()) {
      node.host().offer(INBOX_PORT, inbox.port());
      if (traces) {
        node.process()
            .setEnvironment(
                "RHIZOME_TELEMETRY_OTLP",
                "http://" + created.node(1).host().address() + ":" + INBOX_PORT);
      }
    }
    created.startAll();
    created.awaitMembers();
    created.pushBuiltInAs(1, MODEL, "timer", "service_millis=10");
    created.awaitHolders(MODEL, 1);
    node("ship1").operate("model", "load", MODEL);
    created.awaitHolders(MODEL, 2);
    node("port1")
        .tryToApply(SITES.formatted(pricePerGb) + RECEIVER.formatted(INBOX_PORT))
        .orThrow();
  }

  List<WanNode> nodes() {
    return Objects.requireNonNull(mesh).nodes();
  }

  /** Returns the node on a host such as ship1. */
  WanNode node(String host) {
    return Objects.requireNonNull(mesh).nodeOn(host);
  }

  WanSite ship() {
    return node("ship1").host().site();
  }

  /** Reads a route below {@code /admin/v1}. */
  static JsonNode read(WanNode node, String route) throws IOException, InterruptedException {
    return JSON.readTree(node.get("/admin/v1/" + route).body());
  }

  @Override
  public String logTails() {
    return mesh == null ? "" : mesh.logTails();
  }

  @Override
  public void close() {
    try (inbox) {
      Optional.ofNullable(mesh).ifPresent(WanMesh::close);
    }
  }
}
