// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import static io.rhizome.it.bench.hotpath.ModelFetch.cpuSeconds;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.stream.ChatLoads;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Random;

/** A path that {@link RegressionBench} compares. Each uses the load of its own benchmark. */
enum HotPath {
  HOP(2, "64 calls of 1 KB in flight through a second node, as in `hop`") {
    @Override
    Workload prepare(Checkout checkout, LocalMesh mesh, Duration window)
        throws IOException, InterruptedException {
      mesh.pushBuiltIn(1, Echo.MODEL);
      mesh.awaitHolders(Echo.MODEL, 1);
      byte[] request = Echo.request(1024).toByteArray();
      int cores = Runtime.getRuntime().availableProcessors();
      LoadClient client = new LoadClient(mesh.node(2).apiPort(), cores);
      return new Workload(
          () -> Cost.of(client.run(request, 1024, 64, LEAD_IN, window, () -> cpuSeconds(mesh))),
          client::close);
    }
  },

  REST(1, "8 REST requests with binary tensors in flight") {
    @Override
    Workload prepare(Checkout checkout, LocalMesh mesh, Duration window)
        throws IOException, InterruptedException {
      mesh.pushDigits(1);
      HttpLoadClient client =
          HttpLoadClient.ofDigit(
              mesh.node(1).httpPort(), Digits.read(checkout.digitsTest()).rawRequest(0));
      return new Workload(
          () -> Cost.of(client.run(8, LEAD_IN, window, () -> cpuSeconds(mesh))), () -> {});
    }
  },

  REQUESTS(1, "32 clients get chats of two tokens from a mock engine, as in `stream`") {
    @Override
    Workload prepare(Checkout checkout, LocalMesh mesh, Duration window)
        throws IOException, InterruptedException {
      return chats(
          mesh, ChatLoads.immediate(), (chats, port) -> chats.loop(port, 32, 2, window).answered());
    }
  },

  TOKENS(1, "256 streams get a token every 20 ms, as in `stream`") {
    @Override
    Workload prepare(Checkout checkout, LocalMesh mesh, Duration window)
        throws IOException, InterruptedException {
      return chats(mesh, ChatLoads.paced(), ChatLoads::burst);
    }
  },

  TRANSFER(2, "a node fetches a model of 64 MiB from another") {
    @Override
    Workload prepare(Checkout checkout, LocalMesh mesh, Duration window) throws IOException {
      OperatorKey operator = OperatorKey.read(mesh.operatorKey());
      Digits digits = Digits.read(checkout.digitsTest());
      Path file = mesh.directory().resolve("model.pt");
      Random random = new Random(1);
      return new Workload(
          () -> {
            PaddedModel.write(checkout.digitsModel(), file, 64 << 20, random);
            String model = Digits.MODEL + random.nextInt(Integer.MAX_VALUE);
            mesh.pushDigits(1, file, model);
            mesh.awaitHolders(model, 1);
            ModelFetch.force(file);
            ModelFetch.Fetched fetched = ModelFetch.fetch(mesh, operator, model, digits);
            return new Cost(fetched.seconds(), fetched.cpuSeconds());
          },
          () -> {});
    }
  };

  private static final Duration LEAD_IN = Duration.ofMillis(200);

  /** The elapsed time and the CPU time of all nodes, for one request, token or model. */
  record Cost(double seconds, double cpuSeconds) {
    static Cost of(LoadClient.Window window) {
      return new Cost(1 / window.perSecond(), window.counted() / window.latencies().count());
    }
  }

  /** A few seconds of load. */
  interface Turn {
    Cost run() throws IOException, InterruptedException;
  }

  /** The load of a path on one mesh, and the step that frees its clients and engines. */
  record Workload(Turn turn, Runnable cleanUp) implements AutoCloseable {
    @Override
    public void close() {
      cleanUp.run();
    }
  }

  private interface ChatTurn {
    /** Applies load to an HTTP port, and returns the number of requests or tokens. */
    long run(ChatLoads chats, int port) throws InterruptedException;
  }

  final int nodes;
  final String method;

  HotPath(int nodes, String method) {
    this.nodes = nodes;
    this.method = method;
  }

  /**
   * Gives a running mesh its model, and returns the load.
   *
   * @param window the length of a turn, if the load has no natural end
   */
  abstract Workload prepare(Checkout checkout, LocalMesh mesh, Duration window)
      throws IOException, InterruptedException;

  /** Returns the name that {@code --row} takes. */
  String row() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static Workload chats(LocalMesh mesh, ChatLoads chats, ChatTurn turn)
      throws IOException, InterruptedException {
    int port = mesh.node(1).httpPort();
    try {
      mesh.operate(1, "engine", "add", chats.url());
      chats.awaitAnswer(port);
    } catch (Throwable e) {
      chats.close();
      throw e;
    }
    return new Workload(
        () -> {
          double cpuBefore = cpuSeconds(mesh);
          long startNanos = System.nanoTime();
          long done = turn.run(chats, port);
          double seconds = (System.nanoTime() - startNanos) / 1e9;
          return new Cost(seconds / done, (cpuSeconds(mesh) - cpuBefore) / done);
        },
        chats::close);
  }
}
