// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * Compares small requests on a far and lossy link, beside a transfer and streams, with plain TCP.
 */
final class LossyTcpRow implements FaultsRow {
  private static final int HOLDER = 2;
  private static final int CLIENTS = 4;
  private static final int STREAMS = 16;
  private static final int MESSAGE_BYTES = 100;
  private static final int MODEL_BYTES = 64 << 20;
  private static final int ENGINE_PORT = 11_500;
  private static final WanLink LINK = WanLink.ofMillis(150).withLoss(0.05);
  private static final Duration ADAPTATION = Duration.ofSeconds(15);

  /** The usual 2 s would cut off the tail that this row measures. */
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private static final String CHAT =
      """
      {"model": "talk", "stream": true, "max_tokens": 200, "messages": [{"role": "user", "content": "hello"}]}
      """;

  private static Duration length(Scale scale) {
    return scale.seconds(240, 45);
  }

  @Override
  public String name() {
    return "lossy_tcp";
  }

  @Override
  public boolean mostlyWaits() {
    return true;
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.PAIR;
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Two nodes, 300 ms apart, with 5%% loss in each direction. The entry downloads a model and
    forwards %d streams. For %d s, %d clients send small requests, and as many exchange %d
    bytes with a server on the holder that waits as long as the model, each on a TCP connection
    of its own. ratio: the p99 of the requests / that of the exchanges. The deadline is a minute,
    and a request that fails counts with that time.
    """
        .formatted(STREAMS, length(scale).toSeconds(), CLIENTS, MESSAGE_BYTES)
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    ExecutorService threads = Executors.newCachedThreadPool();
    WanHost holder = mesh.host(HOLDER);
    try (MockEngine engine = MockEngine.start("models=talk", "stepMillis=50");
        ServerSocket echo = holder.listen(0)) {
      holder.offer(ENGINE_PORT, engine.port());
      mesh.nodes().operate(HOLDER, "engine", "add", "http://127.0.0.1:" + ENGINE_PORT);
      pushLargeModel(mesh);
      holder.site().setLink(LINK);
      // The connections of the warm-up have measured the link as it was.
      mesh.node(FaultMesh.ENTRY).kill();
      mesh.restart(FaultMesh.ENTRY);
      mesh.nodes().awaitHolder("talk", HOLDER);
      mesh.nodes().awaitHolder("large", HOLDER);
      mesh.awaitHolders();
      Process transfer = mesh.nodes().startOperating(FaultMesh.ENTRY, "model", "load", "large");
      try {
        LongAdder chunks = new LongAdder();
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        for (int i = 0; i < STREAMS; i++) {
          var _ = threads.submit(() -> chat(http, mesh, chunks));
        }
        Readings readings = compare(mesh, echo, threads, length(scale));
        if (!transfer.isAlive()) {
          throw new IllegalStateException(
              "the transfer ended before the requests: "
                  + new String(transfer.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        }
        if (chunks.sum() == 0) {
          throw new IllegalStateException("no stream ran beside the requests");
        }
        return readings.with("chunks", chunks.doubleValue());
      } finally {
        transfer.destroy();
      }
    } catch (ExecutionException e) {
      throw new IOException("a client failed", e);
    } finally {
      threads.shutdownNow();
      holder.site().setLink(WanLink.UNSHAPED);
    }
  }

  @Override
  public Object kind() {
    return name();
  }

  private static void pushLargeModel(FaultMesh mesh) throws IOException, InterruptedException {
    byte[] padding = new byte[MODEL_BYTES];
    new Random(1).nextBytes(padding);
    Path file = mesh.nodes().directory().resolve("large.onnx");
    PaddedModel.writeOnnx(
        Checkout.find().digitsModel().resolveSibling("digits.onnx"), file, padding);
    mesh.nodes().operate(HOLDER, "model", "push", file.toString(), "--name", "large");
  }

  private static Readings compare(
      FaultMesh mesh, ServerSocket echo, ExecutorService threads, Duration length)
      throws InterruptedException, ExecutionException {
    long from = System.nanoTime() + ADAPTATION.toNanos();
    long to = from + length.toNanos();
    List<Future<Samples>> plain = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      var _ = threads.submit(() -> answer(echo, mesh.environment().serviceMillis()));
      plain.add(threads.submit(() -> exchange(mesh, echo.getLocalPort(), from, to)));
    }
    LongAdder failed = new LongAdder();
    List<Future<Samples>> clients = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(threads.submit(() -> request(mesh, failed, from, to)));
    }
    Samples requests = merge(clients);
    double millis = requests.quantile(0.99) / 1e6;
    double plainMillis = merge(plain).quantile(0.99) / 1e6;
    return new Readings()
        .with("requests", requests.count())
        .with("failed", failed.intValue())
        .with("p50_ms", requests.quantile(0.5) / 1e6)
        .with("p99_ms", millis)
        .with("tcp_p99_ms", plainMillis)
        .with("ratio", millis / plainMillis);
  }

  private static Samples merge(List<Future<Samples>> clients)
      throws InterruptedException, ExecutionException {
    List<Samples> parts = new ArrayList<>();
    for (Future<Samples> client : clients) {
      parts.add(client.get());
    }
    return Samples.merged(parts);
  }

  private static Samples request(FaultMesh mesh, LongAdder failed, long from, long to) {
    Samples samples = new Samples();
    try (PublicPortClient client = new PublicPortClient(mesh.entryPort())) {
      for (long sent = System.nanoTime(); sent - to < 0; sent = System.nanoTime()) {
        long nanos = DEADLINE.toNanos();
        try {
          var _ = client.infer(TimerRequest.of(FaultMesh.MODEL, Float.BYTES), DEADLINE);
          nanos = System.nanoTime() - sent;
        } catch (StatusRuntimeException e) {
          failed.increment();
        }
        if (sent - from >= 0) {
          samples.add(nanos);
        }
      }
    }
    return samples;
  }

  private static Samples exchange(FaultMesh mesh, int port, long from, long to) throws IOException {
    Samples samples = new Samples();
    try (Socket socket = mesh.host(FaultMesh.ENTRY).connect(mesh.host(HOLDER).address(), port)) {
      for (long sent = System.nanoTime(); sent - to < 0; sent = System.nanoTime()) {
        socket.getOutputStream().write(new byte[MESSAGE_BYTES]);
        new DataInputStream(socket.getInputStream()).readFully(new byte[MESSAGE_BYTES]);
        if (sent - from >= 0) {
          samples.add(System.nanoTime() - sent);
        }
      }
    }
    return samples;
  }

  private static Void answer(ServerSocket echo, int serviceMillis)
      throws IOException, InterruptedException {
    try (Socket socket = echo.accept()) {
      socket.setTcpNoDelay(true);
      while (socket.getInputStream().readNBytes(MESSAGE_BYTES).length == MESSAGE_BYTES) {
        Thread.sleep(serviceMillis);
        socket.getOutputStream().write(new byte[MESSAGE_BYTES]);
      }
    }
    return null;
  }

  /** Streams one chat after another, until the thread is interrupted. One may last a minute. */
  private static Void chat(HttpClient http, FaultMesh mesh, LongAdder chunks)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:"
                        + mesh.node(FaultMesh.ENTRY).httpPort()
                        + "/v1/chat/completions"))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(CHAT))
            .build();
    while (true) {
      HttpResponse<Stream<String>> response =
          http.send(request, HttpResponse.BodyHandlers.ofLines());
      try (Stream<String> lines = response.body()) {
        lines.filter(line -> line.startsWith("data:")).forEach(line -> chunks.increment());
      }
      if (response.statusCode() != 200) {
        Thread.sleep(TimeUnit.SECONDS.toMillis(1));
      }
    }
  }
}
