// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * The answer of one of several nodes to the same call.
 *
 * @param value null if the call failed
 * @param failure the reason, or empty
 */
public record NodeAnswer<T>(NodeInfo node, @Nullable T value, String failure) {
  private static final int MAX_CONCURRENCY = 16;

  /** A call to one node. */
  @FunctionalInterface
  public interface Call<T> {
    T make(NodeClient client, NodeInfo node) throws StatusException;
  }

  /** Makes a call to each node, concurrently, and returns the answers in the order of the nodes. */
  public static <T> List<NodeAnswer<T>> askEach(
      NodeOption entry, List<NodeInfo> nodes, Call<T> call) {
    ExecutorService threads = Executors.newFixedThreadPool(MAX_CONCURRENCY);
    try {
      List<CompletableFuture<NodeAnswer<T>>> answers =
          nodes.stream()
              .map(node -> CompletableFuture.supplyAsync(() -> ask(entry, node, call), threads))
              .toList();
      return answers.stream().map(CompletableFuture::join).toList();
    } finally {
      threads.shutdownNow();
    }
  }

  /** Makes a call to one node. */
  public static <T> NodeAnswer<T> ask(NodeOption entry, NodeInfo node, Call<T> call) {
    try (NodeClient client = entry.connectTo(node)) {
      return new NodeAnswer<>(node, call.make(client, node), "");
    } catch (StatusException | StatusRuntimeException | ConfigException e) {
      return new NodeAnswer<>(node, null, ErrorText.of(e));
    }
  }

  public String name() {
    return NodeChoice.name(node);
  }
}
