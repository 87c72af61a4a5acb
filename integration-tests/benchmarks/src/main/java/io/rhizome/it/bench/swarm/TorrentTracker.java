// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rhizome.it.wan.WanHost;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A BitTorrent tracker for one torrent on a host of the bed. It tells each client of all others.
 */
final class TorrentTracker implements AutoCloseable {
  private static final Pattern PORT = Pattern.compile("[?&]port=(\\d{1,5})");
  private static final int READ_LIMIT_MILLIS = 5_000;

  private final WanHost host;
  private final ServerSocket listener;

  /** Addresses in the compact form of BEP 23, with a character for each byte. */
  private final Set<String> peers = ConcurrentHashMap.newKeySet();

  TorrentTracker(WanHost host) throws IOException {
    this.host = host;
    this.listener = host.listen(0);
    new Thread(this::accept, "tracker").start();
  }

  String url() {
    return "http://" + host.address() + ":" + listener.getLocalPort() + "/announce";
  }

  boolean hasPeers() {
    return !peers.isEmpty();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try (Socket client = listener.accept()) {
        client.setSoTimeout(READ_LIMIT_MILLIS);
        answer(client);
      } catch (IOException | UncheckedIOException e) {
        if (!listener.isClosed()) {
          System.out.println("  the tracker lost a request: " + e);
        }
      }
    }
  }

  private void answer(Socket client) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
    Matcher port =
        PORT.matcher(
            in.lines().takeWhile(line -> !line.isEmpty()).collect(Collectors.joining("\n")));
    if (!port.find()) {
      throw new IOException("an announcement has no port");
    }
    ByteBuffer address = ByteBuffer.allocate(6).put(client.getInetAddress().getAddress());
    String self =
        new String(address.putShort((short) Integer.parseInt(port.group(1))).array(), ISO_8859_1);
    peers.add(self);
    String others = peers.stream().filter(peer -> !peer.equals(self)).collect(Collectors.joining());
    String body = "d8:intervali3e12:min intervali3e5:peers" + others.length() + ":" + others + "e";
    String head = "HTTP/1.0 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n";
    client.getOutputStream().write((head + body).getBytes(ISO_8859_1));
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
