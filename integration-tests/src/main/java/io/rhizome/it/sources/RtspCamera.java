// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.sources;

import io.rhizome.it.PortPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** A camera: MediaMTX, which serves the H.264 of an {@code ffmpeg} to the user {@value #USER}. */
public final class RtspCamera implements AutoCloseable {
  public static final String USER = "viewer";

  /** The password has characters that an address must escape. */
  public static final String PASSWORD = "camera-pa55@#!";

  private static final String SETTINGS =
      """
      rtspAddress: %s
      rtspTransports: [tcp]
      rtmp: false
      hls: false
      webrtc: false
      srt: false
      authInternalUsers:
        - {user: any, permissions: [{action: publish}]}
        - {user: %s, pass: "%s", permissions: [{action: read}]}
      paths: {camera: {}}
      """;
  private static final String LOG = "mediamtx.log";

  private final ProgramHost host;
  private final String address;
  private final String input;
  private final List<Process> processes = new ArrayList<>();

  /**
   * Starts a camera. The host's directory can have only one.
   *
   * @param input the input options of {@code ffmpeg}, separated by spaces, such as {@code -f lavfi
   *     -i testsrc=rate=10}
   */
  public RtspCamera(ProgramHost host, String input) throws IOException {
    this.host = host;
    this.input = input;
    address = host.address() + ":" + PortPlan.freeTcpPort();
    Files.writeString(
        host.directory().resolve("mediamtx.yml"), SETTINGS.formatted(address, USER, PASSWORD));
    launch();
  }

  private void launch() throws IOException {
    processes.add(host.startUntil("listener opened", LOG, "mediamtx", List.of("mediamtx.yml")));
    String encode =
        " -c:v libx264 -preset ultrafast -tune zerolatency -pix_fmt yuv420p -g 10 -f rtsp -rtsp_transport tcp ";
    List<String> arguments =
        List.of(("-nostdin -v error -re " + input + encode + url()).split(" ", -1));
    try {
      processes.add(host.startUntil("is publishing", LOG, "ffmpeg", arguments));
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  public String url() {
    return "rtsp://" + address + "/camera";
  }

  /** Suspends the server, which leaves its connections open and silent. */
  public void freeze() throws IOException, InterruptedException {
    host.run("kill", "-STOP " + processes.get(0).pid());
  }

  /** Kills the camera, frozen or not, and starts it again. */
  public void restart() throws IOException {
    close();
    launch();
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
    processes.clear();
  }
}
