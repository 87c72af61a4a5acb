// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.rhizome.node.policy.raft.RecordedProtocol;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RaftDispatcherTest {
  private static final AppendRequest APPEND = new AppendRequest(1, "leader", 0, 0, List.of(), 0);

  private final List<String> calls = new ArrayList<>();
  private final RaftDispatcher dispatcher =
      new RaftDispatcher((to, subject, request) -> {
        calls.add("wire " + subject);
        return CompletableFuture.completedFuture(RecordedProtocol.success(APPEND));
      });
  private final RaftServerProtocol protocol = dispatcher.protocol();

  @BeforeEach
  void installTwoInterceptors() {
    install("first");
    install("second");
    protocol.registerAppendHandler(request -> {
      calls.add("handler");
      return CompletableFuture.completedFuture(RecordedProtocol.success(request));
    });
  }

  private void install(String name) {
    dispatcher.onSend(
        RaftRpc.APPEND,
        (to, request, next) -> {
          calls.add(name);
          return next.apply(request);
        });
    dispatcher.onReceive(
        RaftRpc.APPEND,
        (request, next) -> {
          calls.add(name);
          return next.apply(request);
        });
  }

  @Test
  void theFirstInterceptorIsNearestToTheWire() {
    protocol.append(MemberId.from("other"), APPEND).join();
    dispatcher.receive("append", APPEND).join();

    assertThat(calls)
        .containsExactly("second", "first", "wire append", "first", "second", "handler");
  }

  @Test
  void theRemainingChainSkipsEarlierInterceptors() {
    var remaining = dispatcher.remainingChain(RaftRpc.APPEND);
    install("third");

    remaining.apply(APPEND).join();

    assertThat(calls).containsExactly("third", "handler");
  }

  @Test
  void rejectsARequestOfTheWrongTypeBeforeAnyInterceptor() {
    assertThatThrownBy(() -> dispatcher.receive("append", "text").join())
        .isInstanceOf(ClassCastException.class);
    assertThat(calls).isEmpty();
  }

  @Test
  void rejectsARequestWithoutAHandlerBeforeAnyInterceptor() {
    protocol.unregisterAppendHandler();

    assertThatThrownBy(() -> dispatcher.receive("append", APPEND).join())
        .hasCauseInstanceOf(ConnectException.class);
    assertThat(calls).isEmpty();
  }
}
