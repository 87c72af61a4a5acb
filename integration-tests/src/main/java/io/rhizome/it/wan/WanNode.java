// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.rhizome.it.Command;
import io.rhizome.it.Digits;
import io.rhizome.it.InProcessCli;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PublicPortClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A node of a {@link WanMesh}. Its commands and requests come from the node's own host, so they
 * cross no uplink and work during an outage.
 *
 * <p>Requests are thread-safe. They need a node that serves TLS, as one does that listens on all
 * interfaces, and they accept any certificate.
 */
public final class WanNode {
  public static final int HTTP_PORT = 8000;
  public static final int API_PORT = 8001;
  public static final int MESH_PORT = 7700;

  private static final Duration READY_LIMIT = Duration.ofMinutes(3);
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(3);
  private static final Duration REQUEST_LIMIT = Duration.ofMinutes(2);

  private final WanMesh mesh;
  private final WanHost host;
  private final NodeProcess process;
  private final int forwardedApiPort;
  private final int forwardedHttpPort;
  private @Nullable PublicPortClient client;
  private @Nullable HttpClient http;

  WanNode(WanMesh mesh, WanHost host, Path launcher, Path directory) throws IOException {
    this.mesh = mesh;
    this.host = host;
    this.forwardedApiPort = host.forward(API_PORT);
    this.forwardedHttpPort = host.forward(HTTP_PORT);
    this.process = new NodeProcess(launcher, directory, API_PORT, HTTP_PORT);
    process.runWithin(host.wrap(List.of()));
    process.useQuickJit();
  }

  /** Returns the node's name in the mesh, such as node-1. */
  public String name() {
    return process.name();
  }

  public WanHost host() {
    return host;
  }

  /** Returns the process, to kill or suspend it, set its environment, or read its log. */
  public NodeProcess process() {
    return process;
  }

  /** Starts a stopped node with further arguments of {@code up}, and waits until it is ready. */
  public void start(String... arguments) throws IOException, InterruptedException {
    process.start(arguments);
    awaitReady();
  }

  /** Waits until the started node is ready. */
  public void awaitReady() throws InterruptedException {
    process.awaitReady(READY_LIMIT);
  }

  /** Runs {@code rhizome} as the mesh's operator against this node; it must succeed. */
  public Command operate(String... arguments) throws IOException, InterruptedException {
    return tryToOperate(arguments).orThrow();
  }

  /** Like {@link #operate}, but does not check the exit status. */
  public Command tryToOperate(String... arguments) throws IOException, InterruptedException {
    return mesh.rhizome(host, operating(process.address(), arguments).toArray(String[]::new));
  }

  /**
   * Like {@link #tryToOperate}, but in this JVM, which costs far less CPU. Only for commands that
   * call no other node, since this JVM is on none of the bed's hosts.
   */
  public Command tryToOperateInProcess(String... arguments)
      throws IOException, InterruptedException {
    return InProcessCli.get()
        .run(COMMAND_LIMIT, operating("127.0.0.1:" + forwardedApiPort, arguments));
  }

  private List<String> operating(String hostAndPort, String... arguments) throws IOException {
    // The id identifies a node that is neither in the roster nor certified.
    String address = "tls://" + hostAndPort + "#" + process.key().id();
    List<String> words = new ArrayList<>(List.of(arguments));
    words.addAll(List.of("--node", address, "--operator-key", mesh.operatorKey().toString()));
    return words;
  }

  /** Applies policy documents through this node, without checking the exit status. */
  public Command tryToApply(String yaml) throws IOException, InterruptedException {
    Path file = Files.writeString(Files.createTempFile(mesh.directory(), "policy", ".yaml"), yaml);
    return tryToOperate("apply", "-f", file.toString());
  }

  /** Pushes the digits model, with preprocessing for images. This node serves it from then on. */
  public void pushDigits() throws IOException, InterruptedException {
    List<String> words =
        new ArrayList<>(Digits.pushArguments(mesh.checkout().digitsModel(), Digits.MODEL));
    words.addAll(List.of(Digits.steps()));
    operate(words.toArray(String[]::new));
  }

  /** Returns a gRPC client. Admin calls carry the viewer key, and all others the client key. */
  public synchronized PublicPortClient client() throws IOException, InterruptedException {
    if (client == null) {
      client =
          new PublicPortClient(
              NettyChannelBuilder.forAddress("127.0.0.1", forwardedApiPort)
                  .sslContext(
                      GrpcSslContexts.forClient()
                          .trustManager(InsecureTrustManagerFactory.INSTANCE)
                          .build())
                  .intercept(new RoleKeys(mesh.clientKey(), mesh.viewerKey())));
    }
    return client;
  }

  /** Sends a REST request with the viewer key, for example for {@code /metrics}. */
  public HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return http().send(request(path, mesh.viewerKey()).build(), BodyHandlers.ofString());
  }

  /** Sends a REST request with the client key. */
  public HttpResponse<String> post(String path, byte[] body)
      throws IOException, InterruptedException {
    HttpRequest request =
        request(path, mesh.clientKey()).POST(BodyPublishers.ofByteArray(body)).build();
    return http().send(request, BodyHandlers.ofString());
  }

  /** Begins any other REST request, to be sent with {@link #http}. */
  public HttpRequest.Builder request(String path, String apiKey) {
    return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + forwardedHttpPort + path))
        .header("Authorization", "Bearer " + apiKey)
        .timeout(REQUEST_LIMIT);
  }

  /** Returns the client for {@link #request}. */
  public synchronized HttpClient http() {
    if (http == null) {
      try {
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("this JVM has no TLS", e);
      }
    }
    return http;
  }

  synchronized void destroy() {
    process.kill();
    if (client != null) {
      client.close();
    }
  }
}
