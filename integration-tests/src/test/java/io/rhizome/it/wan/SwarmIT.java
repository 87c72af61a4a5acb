// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.PaddedModel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Counts the copies of a model on the uplinks of three sites. The counts include IP, TCP and TLS
 * headers and the mesh's other traffic, which add about a tenth.
 */
final class SwarmIT {
  private static final int FILE_BYTES = 20_000_000;
  private static final String POLICY =
      """
      {kind: Site, name: a, spec: {tier: core, region: north, residencyZone: eu}}
      ---
      {kind: Route, name: private, spec: {models: private, residencyZones: [eu]}}
      """;

  @Test
  void sendsEachChunkAcrossAnUplinkOnceAndOnlyWherePolicyAllows() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    try (WanBed bed = WanBed.open()) {
      WanSite a = bed.addSite("a", WanLink.ofMillis(5));
      WanSite b = bed.addSite("b", WanLink.ofMillis(10));
      WanSite c = bed.addSite("c", WanLink.ofMillis(20));
      List<WanHost> hosts = List.of(a.addHost(), b.addHost(), c.addHost(), b.addHost());
      try (WanMesh mesh = WanMesh.create(Checkout.find(), hosts)) {
        mesh.startAll();
        mesh.node(1).tryToApply(POLICY).orThrow();
        byte[] content = new byte[FILE_BYTES];
        new Random(1).nextBytes(content);
        push(mesh, "first", content);
        long outOfA = a.bytesOut();
        long intoB = b.bytesIn();

        mesh.node(1).operate("model", "load", "first", "--on", "node-2,node-3,node-4");

        assertThat(copies(a.bytesOut() - outOfA)).as("out of a, for two sites").isBetween(1.0, 1.8);
        assertThat(copies(b.bytesIn() - intoB)).as("into b, for two nodes").isBetween(1.0, 1.5);
        assertThatOnlyTheChangeTravels(mesh, content, b);
        assertThatARouteKeepsAModelAtItsSite(mesh);
      }
    }
  }

  /** Node 2 has no file any more, so it finds the old chunks at its neighbour. */
  private static void assertThatOnlyTheChangeTravels(WanMesh mesh, byte[] content, WanSite b)
      throws Exception {
    byte[] changed = new byte[content.length + 7];
    System.arraycopy(content, 0, changed, 7, content.length);
    push(mesh, "second", changed);
    mesh.node(2).operate("model", "unload", "first");
    mesh.node(2).operate("model", "rm", "first");
    long before = b.bytesIn();

    mesh.node(2).operate("model", "load", "second");

    assertThat(copies(b.bytesIn() - before)).as("into b, for 7 inserted bytes").isLessThan(0.5);
  }

  /** Threat model: an enrolled node cannot "download a model that a Route keeps from its site". */
  private static void assertThatARouteKeepsAModelAtItsSite(WanMesh mesh) throws Exception {
    push(mesh, "private", new byte[0]);

    Command refused = mesh.node(3).tryToOperate("model", "load", "private");

    assertThat(refused.err()).contains("policy keeps 'private' from node", "residencyZones");
  }

  private static void push(WanMesh mesh, String name, byte[] padding)
      throws IOException, InterruptedException {
    Path file = mesh.directory().resolve(name + ".onnx");
    PaddedModel.writeOnnx(
        Checkout.find().digitsModel().resolveSibling("digits.onnx"), file, padding);
    mesh.node(1).operate("model", "push", file.toString(), "--name", name);
    mesh.awaitHolders(name, 1);
  }

  private static double copies(long bytes) {
    return (double) bytes / FILE_BYTES;
  }
}
