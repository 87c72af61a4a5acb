// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the bed itself. Times are only checked from below, which holds on any machine. */
final class WanBedIT {
  /** Five round trips, after which a connection counts as impossible. */
  private static final Duration NO_ANSWER = Duration.ofMillis(500);

  private final WanBed bed = WanBed.open();
  private final WanHost a1 = bed.addSite("a", WanLink.ofMillis(10)).addHost();
  private final WanSite b = bed.addSite("b", WanLink.ofMillis(40));
  private final WanHost b1 = b.addHost();

  WanBedIT() throws IOException, InterruptedException {}

  @BeforeAll
  static void requireBed() throws IOException {
    WanBed.missing().ifPresent(Assumptions::abort);
  }

  @AfterEach
  void closeBed() {
    bed.close();
  }

  @Test
  void delaysLimitsAndCountsTheTrafficOfAnUplink() throws Exception {
    assertThat(TcpProbe.roundTrip(b1, a1)).isGreaterThan(Duration.ofMillis(100));
    b.setLink(b.link().withKbit(1000));

    assertThat(TcpProbe.download(b1, a1, 125_000)).isGreaterThan(Duration.ofSeconds(1));

    assertThat(b.bytesIn()).isBetween(125_000L, 250_000L);
    assertThat(b.bytesOut()).isBetween(1L, 25_000L);
  }

  @Test
  void letsHostsBehindNatsOnlyDialOut() throws Exception {
    WanHost c1 = bed.addNatSite("c", WanLink.ofMillis(10)).addHost();
    WanHost d1 = bed.addNatSite("d", WanLink.ofMillis(10)).addHost();

    assertThat(c1.address()).isEqualTo(d1.address());
    assertThat(seenAs(c1, a1)).isEqualTo(c1.publicAddress()).isNotEqualTo(c1.address());
    assertThat(seenAs(d1, a1)).isEqualTo(d1.publicAddress()).isNotEqualTo(c1.publicAddress());
    try (ServerSocket listener = c1.listen(0)) {
      assertNoAnswer(a1, c1.address(), listener);
      assertNoAnswer(a1, c1.publicAddress(), listener);
    }
  }

  @Test
  void cutsASiteOffAndLeavesItsLanWorking() throws Exception {
    WanHost b2 = b.addHost();
    b.cut();
    try (ServerSocket listener = b1.listen(0)) {
      assertNoAnswer(a1, b1.address(), listener);
    }
    assertThat(seenAs(b2, b1)).isEqualTo(b2.address());

    b.restore();
    assertThat(seenAs(a1, b1)).isEqualTo(a1.address());
  }

  @Test
  void cutsOnePairOfHosts() throws Exception {
    WanHost b2 = b.addHost();
    bed.cut(a1, b1);
    try (ServerSocket listener = b1.listen(0)) {
      assertNoAnswer(a1, b1.address(), listener);
    }
    assertThat(seenAs(a1, b2)).isEqualTo(a1.address());

    bed.heal();
    assertThat(seenAs(a1, b1)).isEqualTo(a1.address());
  }

  @Test
  void cutsTwoHostsOfOneSite() throws Exception {
    WanHost b2 = b.addHost();
    bed.cut(b1, b2);
    try (ServerSocket listener = b1.listen(0)) {
      assertNoAnswer(b2, b1.address(), listener);
    }
    assertThat(seenAs(a1, b1)).isEqualTo(a1.address());

    bed.heal();
    assertThat(seenAs(b2, b1)).isEqualTo(b2.address());
  }

  @Test
  void letsANatForgetItsConnections() throws Exception {
    WanHost c1 = bed.addNatSite("c", WanLink.ofMillis(10)).addHost();
    try (ServerSocket listener = a1.listen(0);
        Socket inside = c1.connect(a1.address(), listener.getLocalPort());
        Socket outside = listener.accept()) {
      c1.site().forgetConnections();

      outside.getOutputStream().write(1);
      inside.setSoTimeout((int) NO_ANSWER.toMillis());
      assertThatThrownBy(() -> inside.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
    }
    assertThat(seenAs(c1, a1)).isEqualTo(c1.publicAddress());
  }

  @Test
  void changesTheAddressOfAHost() throws Exception {
    String old = b1.address();

    b1.changeAddress();

    assertThat(seenAs(b1, a1)).isEqualTo(b1.address()).isNotEqualTo(old);
  }

  @Test
  void killsItsProgramsWhenItCloses(@TempDir Path directory) throws Exception {
    Process program = a1.start(directory.resolve("log"), List.of("sleep", "600"));

    bed.close();

    assertThat(program.waitFor(1, TimeUnit.MINUTES)).isTrue();
  }

  @Test
  void servesAModelAcrossSitesToRestAndGrpcClients() throws Exception {
    Checkout checkout = Checkout.find();
    Digits digits = Digits.read(checkout.digitsTest());
    try (WanMesh mesh = WanMesh.create(checkout, List.of(a1))) {
      mesh.startAll();
      WanNode joined = mesh.join(b1, "--host", b1.address());
      mesh.node(1).pushDigits();
      mesh.awaitHolders(Digits.MODEL, 1);

      byte[] image = Files.readAllBytes(checkout.sevenImage());
      assertThat(joined.post("/v2/models/digits/infer", image).statusCode()).isEqualTo(200);
      var answer = joined.client().infer(digits.rawRequest(0), Duration.ofMinutes(1));
      assertThat(digits.isRight(0, answer)).isTrue();
      assertThat(joined.get("/metrics").body()).contains("rhizome_members");
      assertThat(joined.operate("node", "ls").out()).contains(a1.address());
    }
  }

  private static String seenAs(WanHost from, WanHost to) throws IOException {
    try (ServerSocket listener = to.listen(0)) {
      from.connect(to.address(), listener.getLocalPort()).close();
      try (Socket accepted = listener.accept()) {
        return accepted.getInetAddress().getHostAddress();
      }
    }
  }

  private static void assertNoAnswer(WanHost from, String address, ServerSocket listener) {
    assertThatThrownBy(() -> from.connect(address, listener.getLocalPort(), NO_ANSWER).close())
        .isInstanceOf(SocketTimeoutException.class);
  }
}
