// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import javax.net.ServerSocketFactory;

/**
 * An RTSP server on loopback that sends a raw H.264 or H.265 file of ten frames a second, once for
 * each connection and as fast as it is read. Unlike a real server, it can begin anywhere and lose
 * packets.
 */
final class ScriptedCamera implements AutoCloseable {
  private static final int TICKS_PER_FRAME = 9_000;

  final AtomicInteger connections = new AtomicInteger();

  /** Chooses the frames to send, by their index. */
  volatile IntPredicate sends = frame -> true;

  /** The only accepted USER:PASSWORD; empty for any. */
  volatile String login = "";

  private final ServerSocket server;
  private final boolean hevc;
  private final List<byte[]> frames = new ArrayList<>();
  private final List<String> parameterSets = new ArrayList<>();

  ScriptedCamera(Path video, ServerSocketFactory sockets) throws IOException {
    hevc = video.toString().endsWith(".hevc");
    for (String text : Files.readString(video, ISO_8859_1).split("\0?\0\0\1", -1)) {
      byte[] unit = text.getBytes(ISO_8859_1);
      int type = unit.length == 0 ? Integer.MAX_VALUE : hevc ? unit[0] >> 1 & 63 : unit[0] & 31;
      if (type < (hevc ? 32 : 6)) {
        frames.add(unit);
      } else if (Arrays.asList(hevc ? new Integer[] {32, 33, 34} : new Integer[] {7, 8})
          .contains(type)) {
        parameterSets.add(Base64.getEncoder().encodeToString(unit));
      }
    }
    server = sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress());
    Thread thread = new Thread(this::serve, "camera");
    thread.setDaemon(true);
    thread.start();
  }

  String url(String scheme) {
    return scheme + "://127.0.0.1:" + server.getLocalPort() + "/camera";
  }

  private void serve() {
    while (!server.isClosed()) {
      try (Socket client = server.accept()) {
        connections.incrementAndGet();
        answer(
            new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1)),
            client.getOutputStream());
      } catch (IOException e) {
        // The client has gone.
      }
    }
  }

  private void answer(BufferedReader in, OutputStream out) throws IOException {
    for (String first = in.readLine(); first != null; first = in.readLine()) {
      List<String> headers = in.lines().takeWhile(line -> !line.isEmpty()).toList();
      String sequence =
          headers.stream().filter(line -> line.startsWith("CSeq")).findFirst().orElse("");
      boolean allowed =
          login.isEmpty()
              || headers.contains(
                  "Authorization: Basic "
                      + Base64.getEncoder().encodeToString(login.getBytes(ISO_8859_1)));
      String body = allowed && first.startsWith("DESCRIBE") ? description() : "";
      String more =
          first.startsWith("SETUP") ? "Transport: RTP/AVP/TCP;unicast;interleaved=0-1\r\n" : "";
      out.write(
          "RTSP/1.0 %s\r\n%s\r\nSession: 1\r\n%sContent-Length: %d\r\n\r\n%s"
              .formatted(
                  allowed
                      ? "200 OK"
                      : "401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"camera\"",
                  sequence,
                  more,
                  body.length(),
                  body)
              .getBytes(ISO_8859_1));
      if (allowed && first.startsWith("PLAY")) {
        play(out);
      }
    }
  }

  private String description() {
    String format =
        hevc
            ? "H265/90000\r\na=fmtp:96 sprop-vps=%s; sprop-sps=%s; sprop-pps=%s"
                .formatted(parameterSets.get(0), parameterSets.get(1), parameterSets.get(2))
            : "H264/90000\r\na=fmtp:96 packetization-mode=1; sprop-parameter-sets=%s,%s"
                .formatted(parameterSets.get(0), parameterSets.get(1));
    return "v=0\r\no=- 0 0 IN IP4 127.0.0.1\r\ns=c\r\nt=0 0\r\nm=video 0 RTP/AVP 96\r\na=rtpmap:96 "
        + format
        + "\r\na=control:v\r\n";
  }

  /** Each frame is one packet of RTP, interleaved on channel 0. */
  private void play(OutputStream out) throws IOException {
    for (int i = 0; i < frames.size(); i++) {
      byte[] frame = frames.get(i);
      if (sends.test(i)) {
        ByteBuffer packet = ByteBuffer.allocate(16 + frame.length);
        packet.put((byte) '$').put((byte) 0).putShort((short) (12 + frame.length));
        packet
            .putShort((short) 0x80e0)
            .putShort((short) (i + 1))
            .putInt((i + 1) * TICKS_PER_FRAME)
            .putInt(1);
        out.write(packet.put(frame).array());
      }
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
