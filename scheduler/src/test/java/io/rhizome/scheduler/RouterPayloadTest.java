// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MODEL;
import static io.rhizome.scheduler.Views.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.routers.RandomChoice;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class RouterPayloadTest {
  /** A router whose payload has the given size. */
  private record Talkative(int count) implements Router {
    @Override
    public String name() {
      return "talkative";
    }

    @Override
    public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
      return Candidates.of(request, view).refuse();
    }

    @Override
    public byte[] payload(long nowNanos, String model, NodeId self) {
      return new byte[count];
    }
  }

  @Test
  void anEmptyPayloadIsNotSent() {
    assertThat(RouterPayload.of(new RandomChoice(), 0, MODEL, node(0))).isNull();
    assertThat(RouterPayload.of(new Talkative(0), 0, MODEL, node(0))).isNull();
  }

  @Test
  void aPayloadHasTheRoutersNameAndUpToSixtyFourBytes() {
    RouterPayload payload =
        Objects.requireNonNull(RouterPayload.of(new Talkative(64), 0, MODEL, node(0)));

    assertThat(payload.router()).isEqualTo("talkative");
    assertThat(payload.bytes()).hasSize(64);
  }

  @Test
  void anOversizedPayloadIsRejected() {
    assertThatThrownBy(() -> RouterPayload.of(new Talkative(65), 0, MODEL, node(0)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("router talkative returned a payload of 65 bytes; the limit is 64");
  }
}
