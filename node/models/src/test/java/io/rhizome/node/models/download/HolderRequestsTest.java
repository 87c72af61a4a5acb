// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class HolderRequestsTest {
  private final NodeId first = NodeId.ofPublicKey(new byte[] {1});
  private final NodeId last = NodeId.ofPublicKey(new byte[] {2});

  /** An answer that arrives in a hundred parts, one for each wait. No real time passes. */
  private static CompletableFuture<String> trickle(Runnable onBytes) {
    return new CompletableFuture<>() {
      private int parts;

      @Override
      public String get(long timeout, TimeUnit unit) throws TimeoutException {
        onBytes.run();
        if (++parts < 100) {
          throw new TimeoutException();
        }
        return "index";
      }
    };
  }

  @Test
  void waitsForATricklingAnswerOnlyIfNoOtherHolderIsLeft() throws Exception {
    HolderRequests<String> requests =
        new HolderRequests<>(
            "the index",
            () -> List.of(first, last),
            (peer, onBytes) -> trickle(onBytes),
            Duration.ofSeconds(30),
            System::nanoTime);

    assertThat(requests.next()).contains(new HolderRequests.Answer<>(last, "index"));
    assertThat(requests.reasons())
        .singleElement()
        .asString()
        .contains("not complete after 60000 ms");
  }
}
