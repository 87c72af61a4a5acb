// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.images;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.it.BrowserScripts;
import io.rhizome.it.Checkout;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;

/**
 * Runs six nodes at four sites under load, cuts one site off, and saves the images of the console
 * in {@code docs}.
 */
public final class ConsoleImages {
  /** Reports cover whole minutes, so the graphs need some before and after the cut. */
  private static final Duration BEFORE_CUT = Duration.ofSeconds(50);

  private static final Duration AFTER_CUT = Duration.ofSeconds(70);

  private static final byte[] ONE_NUMBER =
      "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[1]}]}"
          .getBytes(UTF_8);

  private static final String POLICY =
      """
      {kind: Site, name: factory, spec: {tier: edge, region: eu, residencyZone: eu}}
      ---
      {kind: Site, name: warehouse, spec: {tier: edge, region: eu, residencyZone: eu}}
      ---
      {kind: Site, name: frankfurt, spec: {tier: hub, region: eu, residencyZone: eu}}
      ---
      {kind: Site, name: virginia, spec: {tier: cloud, region: us, residencyZone: us}}
      ---
      {kind: Placement, name: digits, spec: {model: digits, nodes: tier = "hub", replicas: {min: 2, max: 2}}}
      ---
      {kind: Placement, name: inspector, spec: {model: inspector, replicas: {min: 4, max: 4}}}
      """;

  private ConsoleImages() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    if (!BrowserScripts.areAvailable()) {
      throw new IllegalStateException(BrowserScripts.UNAVAILABLE);
    }
    Checkout checkout = Checkout.find();
    try (WanBed bed = WanBed.open()) {
      WanSite factory = bed.addSite("factory", WanLink.ofMillis(4));
      WanSite frankfurt = bed.addSite("frankfurt", WanLink.ofMillis(2));
      WanSite warehouse = bed.addSite("warehouse", WanLink.ofMillis(11));
      List<WanHost> hosts =
          List.of(
              factory.addHost(),
              frankfurt.addHost(),
              frankfurt.addHost(),
              factory.addHost(),
              bed.addSite("virginia", WanLink.ofMillis(43)).addHost(),
              warehouse.addHost());
      try (WanMesh mesh = WanMesh.create(checkout, hosts)) {
        mesh.startAll();
        mesh.awaitMembers();
        pushModels(mesh);
        try (SteadyClients clients = new SteadyClients(mesh.clientKey())) {
          byte[] seven = Files.readAllBytes(checkout.root().resolve("deploy/models/seven.json"));
          clients.add(mesh.node(1), "digits", seven, 4);
          clients.add(mesh.node(5), "digits", seven, 2);
          clients.add(mesh.node(4), "inspector", ONE_NUMBER, 2);
          clients.add(mesh.node(4), "stock", ONE_NUMBER, 1);
          Thread.sleep(BEFORE_CUT.toMillis());
          saveImages(checkout, mesh, "mesh", "why");
          warehouse.cut();
          Thread.sleep(AFTER_CUT.toMillis());
          saveImages(checkout, mesh, "overview");
        }
      }
    }
  }

  /** Only the warehouse holds the model {@code stock}, so its requests fail after the cut. */
  private static void pushModels(WanMesh mesh) throws IOException, InterruptedException {
    mesh.node(2).pushDigits();
    pushTimer(mesh.node(2), "inspector", 30);
    pushTimer(mesh.node(6), "stock", 12);
    mesh.node(1).tryToApply(POLICY).orThrow();
    mesh.awaitHolders("digits", 2);
  }

  private static void pushTimer(WanNode node, String name, int millis)
      throws IOException, InterruptedException {

    node.operate(
        "model push --engine timer --name %s --param service_millis=%d --input x:FP32[-1] --output y:FP32[-1]"
            .formatted(name, millis)
            .split(" "));
  }

  private static void saveImages(Checkout checkout, WanMesh mesh, String... views)
      throws IOException, InterruptedException {
    String key = mesh.viewerKey();
    String url = mesh.node(1).request("/", key).build().uri().toString();
    BrowserScripts.run(checkout, "screenshots.mjs", url, key, String.join(",", views));
  }
}
