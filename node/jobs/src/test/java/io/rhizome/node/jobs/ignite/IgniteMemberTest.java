// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.node.jobs.cluster.SiteNode;
import io.rhizome.node.jobs.site.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ignite.Ignition;
import org.apache.ignite.internal.GridKernalContext;
import org.apache.ignite.internal.IgniteEx;
import org.apache.ignite.internal.processors.cache.distributed.dht.preloader.GridDhtPartitionsExchangeFuture;
import org.apache.ignite.internal.processors.cache.distributed.dht.preloader.PartitionsExchangeAware;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class IgniteMemberTest {
  private static final String NAME = "oldest";
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir private Path directory;

  /** Holds a member just before it clears its pages. */
  private static final class Pause implements PartitionsExchangeAware {
    final CompletableFuture<Void> reached = new CompletableFuture<>();
    final CompletableFuture<Void> released = new CompletableFuture<>();

    @Override
    public void onDoneBeforeTopologyUnlock(GridDhtPartitionsExchangeFuture exchange) {
      if (exchange.exchangeActions() != null && exchange.exchangeActions().deactivate()) {
        reached.complete(null);
        released.join();
      }
    }
  }

  @Test
  void stopsOnlyAfterItsDeactivationHasEnded() throws Exception {
    IgniteMember member = new IgniteMember(node(), directory, true);
    Thread deactivating = new Thread(member::deactivate);
    Thread closing = new Thread(member::close);
    Pause pause = new Pause();
    try {
      member.activate();
      GridKernalContext context = ((IgniteEx) Ignition.ignite(NAME)).context();
      context.cache().context().exchange().registerExchangeAwareComponent(pause);
      deactivating.start();
      await().atMost(LIMIT).until(pause.reached::isDone);

      closing.start();
      await()
          .atMost(LIMIT)
          .until(() -> closing.getState() == Thread.State.TIMED_WAITING || context.isStopping());
      assertThat(context.isStopping()).isFalse();

      pause.released.complete(null);
      closing.join(LIMIT.toMillis());
      assertThat(context.isStopping()).isTrue();
    } finally {
      pause.released.complete(null);
      closing.join(LIMIT.toMillis());
      member.close();
      deactivating.join(LIMIT.toMillis());
    }
  }

  private SiteNode node() throws IOException {
    try (ServerSocket data = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return new SiteNode(
          NAME,
          directory,
          () -> "127.0.0.1",
          0,
          data.getLocalPort(),
          List::of,
          null,
          false,
          Duration.ofMinutes(5),
          name -> false,
          job -> false,
          TestNode.EMBEDDERS);
    }
  }
}
