// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.ollama;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CallerAccountsTest {
  private static final InetSocketAddress CLIENT = new InetSocketAddress(NetUtil.LOCALHOST4, 0xA000);
  private static final InetSocketAddress SERVER = new InetSocketAddress(NetUtil.LOCALHOST4, 0x1F40);
  private static final String LOOPBACK = "0100007F";
  private static final long NODE = 998;

  @TempDir Path process;

  private boolean admits(String table, String host, String state, long uid) throws IOException {
    Path net = Files.createDirectories(process.resolve("net"));
    Files.writeString(process.resolve("status"), "Name:\tjava\nUid:\t" + NODE + "\t" + NODE + "\n");
    Files.writeString(net.resolve("tcp"), "");
    String row = "   0: %s:%s %s:%s %s 00000000:00000000 00:00000000 00000000 %5d  0 1108 1\n";
    Files.writeString(
        net.resolve(table),
        row.formatted(host, "1F40", host, "A000", "01", NODE)
            + row.formatted(host, "A000", host, "1F40", state, uid));
    return new CallerAccounts(process).admits(CLIENT, SERVER);
  }

  @Test
  void admitsPeopleAndTheNodesAccountButNoOtherService() throws IOException {
    for (long uid : new long[] {NODE, 1000, 60_100, 1_500_000_000}) {
      assertThat(admits("tcp", LOOPBACK, "01", uid)).as("uid %d", uid).isTrue();
    }
    for (long uid : new long[] {0, 33, 999, 62_000, 65_534}) {
      assertThat(admits("tcp", LOOPBACK, "01", uid)).as("uid %d", uid).isFalse();
    }
  }

  @Test
  void findsACallerOfIpv4InTheTableOfIpv6() throws IOException {
    assertThat(admits("tcp6", "0000000000000000FFFF0000" + LOOPBACK, "01", 1000)).isTrue();
  }

  @Test
  void refusesACallerWhoseSocketIsClosedOrUnlisted() throws IOException {
    assertThat(admits("tcp", LOOPBACK, "06", NODE)).isFalse();
    assertThat(admits("tcp", "0200007F", "01", NODE)).isFalse();
  }

  @Test
  void admitsEveryCallerOnASystemWithoutTheTables() {
    assertThat(new CallerAccounts(process).admits(CLIENT, SERVER)).isTrue();
  }
}
