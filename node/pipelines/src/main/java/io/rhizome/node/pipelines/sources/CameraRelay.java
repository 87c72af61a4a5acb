// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.mesh.v1.CameraPin;
import io.rhizome.node.base.outbound.Authorities;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.policy.resources.PipelineSpec.CameraTrust;
import io.rhizome.node.policy.resources.ServerAddress;
import io.rhizome.store.Digest;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.concurrent.ThreadFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Carries one connection from {@code ffmpeg} on loopback to an {@code rtsps://} camera whose
 * certificate was verified, or is the pinned one. Old releases of ffmpeg cannot verify a camera,
 * and none can pin one. One thread opens it; {@link #close} is thread-safe.
 */
final class CameraRelay implements AutoCloseable {
  static final int PORT = 322;
  private static final int CONNECT_MILLIS = 5_000;
  private static final int BUFFER_BYTES = 16 << 10;

  private final Socket camera = new Socket();
  private final ServerSocket listener;
  private final ThreadFactory threads;

  CameraRelay(NodeRuntime runtime) throws IOException {
    threads = runtime.threads("rhizome-camera-relay");
    listener = new ServerSocket();
  }

  /** Connects to the camera and verifies it. Returns the host and port for ffmpeg. Blocks. */
  String open(URI url, CameraTrust trust, CameraPins pins) throws IOException {
    ServerAddress server = ServerAddress.of(url, PORT).orElseThrow();
    InetSocketAddress address = new InetSocketAddress(server.host(), server.port());
    if (address.isUnresolved()) {
      throw new IOException("the camera's host name is unknown");
    }
    camera.connect(address, CONNECT_MILLIS);
    camera.setTcpNoDelay(true);
    camera.setSoTimeout(CONNECT_MILLIS);
    CertificateCheck check = new CertificateCheck(trust);
    SSLSocket tls = handshake(server, check);
    // Only a finished handshake proves that the camera has the certificate's key.
    check.requireTrusted(CameraPins.cameraOf(url), pins);
    camera.setSoTimeout(0);
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1);
    threads.newThread(() -> relay(tls)).start();
    String host = listener.getInetAddress().getHostAddress();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + listener.getLocalPort();
  }

  private SSLSocket handshake(ServerAddress server, CertificateCheck check) throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {check}, null);
      SSLSocket tls =
          (SSLSocket)
              context.getSocketFactory().createSocket(camera, server.host(), server.port(), true);
      SSLParameters parameters = tls.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      tls.setSSLParameters(parameters);
      tls.startHandshake();
      return tls;
    } catch (GeneralSecurityException | IOException e) {
      throw new IOException("TLS to the camera fails: " + e.getMessage(), e);
    }
  }

  private static String rootMessage(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause == null ? String.valueOf(failure.getMessage()) : rootMessage(cause);
  }

  private void relay(SSLSocket tls) {
    try (Socket ffmpeg = listener.accept()) {
      listener.close();
      ffmpeg.setTcpNoDelay(true);
      threads.newThread(() -> copy(ffmpeg, tls)).start();
      copy(tls, ffmpeg);
    } catch (IOException e) {
      // The relay was closed before ffmpeg connected.
    }
  }

  private void copy(Socket from, Socket to) {
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        out.write(buffer, 0, count);
      }
    } catch (IOException e) {
      // One side has gone. ffmpeg then ends, and reports that.
    } finally {
      close();
    }
  }

  /** Closes the socket below TLS, since closing TLS itself may block. */
  @Override
  public void close() {
    for (Closeable socket : new Closeable[] {camera, listener}) {
      try {
        socket.close();
      } catch (IOException e) {
        // Nothing was left to send.
      }
    }
  }

  /**
   * Notes the certificate during the handshake, and judges it afterwards. Nothing is sent to the
   * camera in between.
   */
  private static final class CertificateCheck extends X509ExtendedTrustManager {
    private final CameraTrust trust;
    private final X509ExtendedTrustManager authorities;

    /** The fingerprint of the camera's certificate; empty until it has shown one. */
    private String shown = "";

    /** The reason why no authority vouches for the certificate; empty if one does. */
    private String unsigned = "it has shown none";

    CertificateCheck(CameraTrust trust) throws IOException {
      this.trust = trust;
      authorities =
          (X509ExtendedTrustManager)
              Authorities.shared().trustManagers(trust.ca()).getTrustManagers()[0];
    }

    void requireTrusted(String camera, CameraPins pins) throws UntrustedCameraException {
      String denialReason = unsigned;
      if (!trust.fingerprint().isEmpty()) {
        denialReason =
            shown.equals(trust.fingerprint()) ? "" : "it is not the one in source.fingerprint";
      } else if (trust.pinsAtFirstSight() && !shown.isEmpty()) {
        CameraPin pin =
            pins.pinIfAbsent(
                CameraPin.newBuilder()
                    .setCamera(camera)
                    .setFingerprint(shown)
                    .setSigned(unsigned.isEmpty())
                    .build());
        boolean renewed = pin.getSigned() && unsigned.isEmpty();
        denialReason =
            renewed || shown.equals(pin.getFingerprint())
                ? ""
                : "it is not the one that was pinned at first sight";
      }
      if (!denialReason.isEmpty()) {
        throw new UntrustedCameraException(denialReason, shown);
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      String fingerprint =
          HexFormat.of().formatHex(Digest.newSha256().digest(chain[0].getEncoded()));
      if (!shown.isEmpty() && !shown.equals(fingerprint)) {
        throw new CertificateException("the camera changed its certificate within a connection");
      }
      shown = fingerprint;
      try {
        authorities.checkServerTrusted(chain, type, socket);
        unsigned = "";
      } catch (CertificateException | RuntimeException e) {
        // A machine without any authorities causes an unchecked exception.
        unsigned = rootMessage(e);
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("the relay checks only the certificates of sockets");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("the relay accepts no clients over TLS");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return authorities.getAcceptedIssuers();
    }
  }
}
