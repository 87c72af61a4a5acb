// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.ollama;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tells the programs of people from system services, by the account that owns a caller's socket on
 * loopback. A reverse proxy is such a service, whatever headers it sends. Blocks.
 *
 * @param process the node's directory in Linux's {@code /proc}
 */
record CallerAccounts(Path process) {
  static final CallerAccounts OF_THIS_PROCESS = new CallerAccounts(Path.of("/proc/self"));

  private static final long FIRST_PERSON = 1000;

  /** systemd's dynamic users begin here, and {@code nobody} ends the range. */
  private static final long FIRST_DYNAMIC = 61_184;

  private static final long LAST_DYNAMIC = 65_535;

  /** A closed socket is listed as root's, so only this state counts. */
  private static final String ESTABLISHED = "01";

  /** The kernel may skip a row if other sockets close while the table is read. */
  private static final int READINGS = 3;

  /**
   * Returns whether the client's end of a connection belongs to a person or to the node's own
   * account. Returns true on a system without Linux's tables, which cannot tell.
   */
  boolean admits(InetSocketAddress client, InetSocketAddress server) {
    if (!Files.exists(process.resolve("net/tcp"))) {
      return true;
    }
    for (int i = 0; i < READINGS; i++) {
      Optional<Long> owner =
          owner("net/tcp", 4, client, server).or(() -> owner("net/tcp6", 16, client, server));
      if (owner.isPresent()) {
        return isPerson(owner.get())
            || owner.equals(number("status", row -> row[0].equals("Uid:"), 1));
      }
    }
    return false;
  }

  private static boolean isPerson(long uid) {
    return uid >= FIRST_PERSON && (uid < FIRST_DYNAMIC || uid > LAST_DYNAMIC);
  }

  private Optional<Long> owner(
      String table, int addressBytes, InetSocketAddress client, InetSocketAddress server) {
    String from = format(client, addressBytes);
    String to = format(server, addressBytes);
    return number(
        table, row -> row[1].equals(from) && row[2].equals(to) && row[3].equals(ESTABLISHED), 7);
  }

  /** Writes an address as the kernel does. The table of IPv6 has IPv4 as {@code ::ffff:a.b.c.d}. */
  private static String format(InetSocketAddress socket, int addressBytes) {
    byte[] address = socket.getAddress().getAddress();
    ByteBuffer words =
        address.length < addressBytes
            ? ByteBuffer.allocate(addressBytes).putLong(0).putInt(0xffff).put(address).flip()
            : ByteBuffer.wrap(address);
    words.order(ByteOrder.nativeOrder());
    StringBuilder text = new StringBuilder();
    while (words.hasRemaining()) {
      text.append("%08X".formatted(words.getInt()));
    }
    return text + ":%04X".formatted(socket.getPort());
  }

  /** Returns a column of the first matching row; empty also if the file cannot be read. */
  private Optional<Long> number(String file, Predicate<String[]> wanted, int column) {
    try (Stream<String> lines = Files.lines(process.resolve(file), StandardCharsets.ISO_8859_1)) {
      return lines
          .map(line -> line.strip().split("\\s+", -1))
          .filter(row -> row.length > column && wanted.test(row))
          .map(row -> Long.valueOf(row[column]))
          .findFirst();
    } catch (IOException | UncheckedIOException e) {
      return Optional.empty();
    }
  }
}
