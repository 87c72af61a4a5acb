// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import io.rhizome.node.base.outbound.Authorities;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.core.resources.PipelineSpec.CameraTrust;
import io.rhizome.node.core.resources.ServerAddress;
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
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Carries one connection from {@code ffmpeg} on loopback to an {@code rtsps://} camera whose
 * certificate was verified. Old releases of ffmpeg cannot verify a camera, and none can pin one.
 * One thread opens it; {@link #close} is thread-safe.
 */
final class CameraRelay implements AutoCloseable {
  private static final int PORT = 322;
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
  String open(URI url, CameraTrust trust) throws IOException {
    ServerAddress server = ServerAddress.of(url, PORT).orElseThrow();
    InetSocketAddress address = new InetSocketAddress(server.host(), server.port());
    if (address.isUnresolved()) {
      throw new IOException("the camera's host name is unknown");
    }
    camera.connect(address, CONNECT_MILLIS);
    camera.setTcpNoDelay(true);
    camera.setSoTimeout(CONNECT_MILLIS);
    SSLSocket tls = handshake(server, trust);
    camera.setSoTimeout(0);
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1);
    threads.newThread(() -> relay(tls)).start();
    String host = listener.getInetAddress().getHostAddress();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + listener.getLocalPort();
  }

  private SSLSocket handshake(ServerAddress server, CameraTrust trust) throws IOException {
    CertificateCheck check = new CertificateCheck(trust);
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {check}, null);
      SSLSocket tls =
          (SSLSocket)
              context.getSocketFactory().createSocket(camera, server.host(), server.port(), true);
      if (trust.fingerprint().isEmpty()) {
        SSLParameters parameters = tls.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        tls.setSSLParameters(parameters);
      }
      tls.startHandshake();
      return tls;
    } catch (GeneralSecurityException | IOException e) {
      throw new IOException(
          e.getCause() instanceof CertificateException && !check.shown.isEmpty()
              ? "the camera's certificate is not trusted (%s). If it is the right one, set source.fingerprint to %s"
                  .formatted(rootMessage(e), check.shown)
              : "TLS to the camera fails: " + e.getMessage(),
          e);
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

  /** Accepts the pinned certificate, or else one that the authorities have signed. */
  private static final class CertificateCheck implements X509TrustManager {
    private final String pinned;
    private final @Nullable X509TrustManager authorities;

    /** The fingerprint of the camera's certificate; empty until it has shown one. */
    private String shown = "";

    CertificateCheck(CameraTrust trust) throws IOException {
      pinned = trust.fingerprint();
      authorities =
          pinned.isEmpty()
              ? (X509TrustManager)
                  Authorities.shared().trustManagers(trust.ca()).getTrustManagers()[0]
              : null;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      shown = HexFormat.of().formatHex(Digest.newSha256().digest(chain[0].getEncoded()));
      if (authorities != null) {
        authorities.checkServerTrusted(chain, type);
      } else if (!shown.equals(pinned)) {
        throw new CertificateException("it is not the one in source.fingerprint");
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("the relay accepts no clients over TLS");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return authorities == null ? new X509Certificate[0] : authorities.getAcceptedIssuers();
    }
  }
}
