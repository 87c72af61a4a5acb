// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.mesh.v1.ListEngineModelsRequest;
import io.rhizome.mesh.v1.ListEngineModelsResponse;
import io.rhizome.node.base.runtime.TestRuntimes;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.serving.engine.AttachedEngines;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class EngineDetailsTest {
  private static final NodeId SELF = id(1);
  private static final NodeId HOLDER = id(2);
  private static final EngineModelInfo INFO =
      EngineModelInfo.newBuilder().setModel("m").setContextTokens(512).build();

  private final AtomicLong nowNanos = new AtomicLong();
  private final List<ListEngineModelsResponse> sent = new ArrayList<>();
  private final MembershipView members = members();
  private final AttachedEngines engines = stub(AttachedEngines.class, arguments -> List.of(INFO));
  private boolean reachable = true;
  private final Forwarder wire =
      stub(Forwarder.class, arguments -> query((ListEngineModelsRequest) arguments[1]));
  private final EngineDetails entry =
      new EngineDetails(
          AttachedEngines.NONE, wire, () -> members, TestRuntimes.withNanos(nowNanos::get));

  /** An implementation of the one method that {@link EngineDetails} calls. */
  private static <T, R> T stub(Class<T> type, Function<Object[], R> answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> answer.apply(arguments)));
  }

  private CompletableFuture<ListEngineModelsResponse> query(ListEngineModelsRequest request) {
    if (!reachable) {
      return CompletableFuture.failedFuture(new IOException("no route"));
    }
    sent.add(
        new EngineDetails(engines, wire, () -> members, TestRuntimes.withNanos(nowNanos::get))
            .answer(request));
    return CompletableFuture.completedFuture(sent.get(sent.size() - 1));
  }

  private static NodeId id(int first) {
    byte[] bytes = new byte[NodeId.BYTES];
    bytes[0] = (byte) first;
    return NodeId.of(bytes);
  }

  private static MembershipView members() {
    Endpoint at = new Endpoint("10.0.0.2", 7700);
    Residency held = EngineResidency.of("m", "", "gpu", EngineModel.named("m"));
    NodeState state = new NodeState(at, at, new TreeMap<>(), List.of(held));
    Member holder = new Member(HOLDER, Member.Status.ALIVE, 1, state, 0);
    return new MembershipView(SELF, 1, new TreeMap<>(Map.of(HOLDER, holder)));
  }

  @Test
  void sharesAQueryAndGetsAnUnchangedListOnlyOnce() {
    assertThat(entry.fetch().join()).containsEntry("m", INFO);
    assertThat(entry.fetch().join()).containsEntry("m", INFO);
    nowNanos.addAndGet(1_000_000_000L);
    assertThat(entry.fetch().join()).containsEntry("m", INFO);

    assertThat(sent).extracting(ListEngineModelsResponse::getModelsCount).containsExactly(1, 0);
  }

  @Test
  void keepsTheLastListOfAHolderThatDoesNotAnswer() {
    assertThat(entry.fetch().join()).containsEntry("m", INFO);
    reachable = false;
    nowNanos.addAndGet(1_000_000_000L);

    assertThat(entry.fetch().join()).containsEntry("m", INFO);
  }
}
