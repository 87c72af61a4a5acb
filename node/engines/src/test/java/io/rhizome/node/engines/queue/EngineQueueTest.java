// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.queue;

import static io.rhizome.scheduler.Priority.BATCH;
import static io.rhizome.scheduler.Priority.INTERACTIVE;
import static io.rhizome.scheduler.Priority.STANDARD;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.FakeRequester;
import io.rhizome.node.engines.RecordedResponse;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Priority;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineQueueTest {
  private static final long SECOND = 1_000_000_000L;
  private static final EngineModel ONE_SLOT = new EngineModel("m", true, 0, true, true, 1);

  private static final byte[] STREAMED = "{\"stream\":true}".getBytes(StandardCharsets.UTF_8);

  private long nowNanos;
  private final EngineQueue queue = new EngineQueue("the engine", () -> nowNanos);
  private final List<Client> sent = new ArrayList<>();

  /** A request, with the engine's side of it. */
  private final class Client implements StreamHandle {
    final RecordedResponse reply = new RecordedResponse();
    final StreamHandle call;
    private @Nullable ResponseListener engine;

    Client(String tenant, Priority priority, long deadlineNanos) {
      Requester requester = new FakeRequester(tenant, Set.of(), Set.of(), priority, deadlineNanos);
      call =
          queue.offer(
              ONE_SLOT,
              new EngineRequest("POST", "/v1/completions", Map.of(), STREAMED),
              requester,
              this::onSent,
              reply);
    }

    private StreamHandle onSent(ResponseListener answer) {
      engine = answer;
      sent.add(this);
      return this;
    }

    ResponseListener engine() {
      return Objects.requireNonNull(engine, "the request was not sent");
    }

    void stream(int chunks, int wanted) {
      call.request(wanted);
      engine().onHead(200, Map.of());
      for (int i = 0; i < chunks; i++) {
        engine().onChunk(new byte[1]);
      }
    }

    boolean isGivenUp() {
      return reply.events.contains("MAY_HAVE_RUN the engine does not answer");
    }

    void answer() {
      nowNanos += SECOND;
      engine().onHead(200, Map.of());
      engine().onCompleted();
    }

    @Override
    public void request(int chunks) {}

    @Override
    public void cancel() {
      engine().onFailed(new ServingError(ErrorCode.CANCELLED, "at the engine"));
    }
  }

  private Client offer(String tenant, Priority priority) {
    return new Client(tenant, priority, Long.MAX_VALUE);
  }

  private List<Client> offer(int count, String tenant, Priority priority) {
    return IntStream.range(0, count).mapToObj(i -> offer(tenant, priority)).toList();
  }

  @Test
  void givesTheNextFreeSlotToTheMostUrgentClassAndToTenantsInTurn() {
    List<Client> job = offer(30, "a", BATCH);
    List<Client> flood = offer(100, "a", STANDARD);
    Client other = offer("b", STANDARD);
    Client chat = offer("c", INTERACTIVE);

    for (int i = 0; i < 4; i++) {
      sent.get(i).answer();
    }

    assertThat(sent).containsExactly(job.get(0), chat, flood.get(0), other, flood.get(1));
  }

  @Test
  void tellsAnItemOfAJobItsTimeAtTheEngineWithoutItsWait() {
    List<Client> items = offer(2, "a", BATCH);
    items.forEach(Client::answer);

    assertThat(items.get(1).reply.headers).containsEntry("rhizome-engine-micros", "1000000");
    assertThat(items.get(1).reply.headers.get("server-timing")).endsWith("model;dur=1000.000");
  }

  @Test
  void aFullQueueRejectsTheTenantThatFilledItAndTakesAnother() {
    List<Client> flood = offer(EngineQueue.CAPACITY + 2, "a", INTERACTIVE);

    Client other = offer("b", INTERACTIVE);

    assertThat(flood.stream().flatMap(client -> client.reply.events.stream()))
        .containsExactly(
            "OVERLOADED the engine is busy: a request of a tenant with fewer waiting took its place",
            "OVERLOADED the engine is busy: the queue is full: 512 requests wait");
    assertThat(other.reply.events).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"data: {}, true", "data: [DONE], false"})
  void shedsIfClientsLeaveBeforeTheLastEvent(String lastChunk, boolean sheds) {
    List<Client> clients = new ArrayList<>(offer(20, "a", STANDARD));
    for (int i = 0; i < 30; i++) {
      nowNanos += SECOND;
      Client running = sent.get(i);
      running.stream(0, 1);
      running.engine().onChunk(lastChunk.getBytes(StandardCharsets.UTF_8));
      running.call.cancel();
      clients.add(offer("a", STANDARD));
    }

    assertThat(
            clients.stream()
                .flatMap(client -> client.reply.events.stream())
                .anyMatch(event -> event.startsWith("OVERLOADED")))
        .isEqualTo(sheds);
  }

  @Test
  void aCancelledRequestLeavesTheQueueOrItsSlot() {
    List<Client> clients = offer(3, "a", STANDARD);

    clients.get(1).call.cancel();
    clients.get(1).call.cancel();
    clients.get(0).call.cancel();

    assertThat(clients.get(1).reply.events).containsExactly("CANCELLED cancelled by the caller");
    assertThat(sent).containsExactly(clients.get(0), clients.get(2));
    assertThat(queue.load(0).inFlight()).isEqualTo(1);
  }

  @Test
  void sendsNoRequestAfterItsDeadlineAndRejectsOneThatWouldMissIt() {
    List<Client> ahead = offer(2, "a", INTERACTIVE);
    Client late = new Client("a", STANDARD, SECOND);
    ahead.get(0).answer();
    Client hopeless = new Client("a", STANDARD, nowNanos + SECOND);
    ahead.get(1).answer();

    assertThat(late.reply.events.remove()).startsWith("OVERLOADED the deadline passed");
    assertThat(hopeless.reply.events.remove()).contains("it would wait about 2000 ms");
    assertThat(sent).isEqualTo(ahead);
    assertThat(queue.isIdle()).isTrue();
  }

  @Test
  void reportsWaitingRequestsAsLoad() {
    offer("a", STANDARD).answer();

    offer(5, "a", STANDARD);

    assertThat(queue.load(0).inFlight()).isEqualTo(5);
    assertThat(queue.load(0).queueNanos()).isEqualTo(5 * SECOND);
  }

  @Test
  void givesUpWaitingRequestsWithoutSendingThemToAnEngineThatHangs() {
    List<Client> clients = offer(3, "a", STANDARD);

    queue.giveUpWaiting();

    assertThat(sent).hasSize(1);
    assertThat(clients)
        .allSatisfy(client ->
            assertThat(client.reply.events)
                .containsExactly("MAY_HAVE_RUN the engine does not answer"));
    assertThat(queue.isIdle()).isTrue();
  }

  @Test
  void aClientThatStopsReadingLosesItsSlotButNotItsAnswer() {
    List<Client> clients = offer(3, "a", STANDARD);
    Client stalled = clients.get(0);
    stalled.call.request(1);
    stalled.engine().onHead(200, Map.of());
    nowNanos += EngineQueue.STALL_NANOS;
    queue.tick();
    assertThat(sent).as("the engine is slow, not the client").hasSize(1);

    stalled.engine().onChunk(new byte[1]);
    nowNanos += EngineQueue.STALL_NANOS;
    queue.tick();
    assertThat(sent).hasSize(2);

    stalled.engine().onCompleted();
    assertThat(sent).hasSize(2);
    assertThat(stalled.reply.events).endsWith("completed");
  }

  private void pass(int seconds, boolean down) {
    nowNanos += seconds * SECOND;
    queue.tick();
    var _ = queue.watchProgress(true, embeds -> new CompletableFuture<>());
    queue.giveUpIfStopped(down);
  }

  @Test
  void givesARequestHalfAMinuteAfterThePortHasClosedEvenIfItOpensAgain() {
    List<Client> clients = offer(2, "a", STANDARD);
    pass(50, false);
    queue.onPortClosed();
    pass(29, true);
    queue.onPortClosed();
    assertThat(clients).noneMatch(Client::isGivenUp);

    pass(1, false);
    pass(60, false);

    assertThat(clients).extracting(Client::isGivenUp).containsExactly(true, false);
  }

  @Test
  void doesNotBlameTheEngineForThePauseOfAClient() {
    Client client = offer("a", STANDARD);
    client.stream(2, 2);
    queue.onPortClosed();
    pass(100, true);
    client.call.request(1);
    pass(29, true);
    assertThat(client.isGivenUp()).isFalse();

    pass(1, true);

    assertThat(client.isGivenUp()).isTrue();
    assertThat(queue.isIdle()).isTrue();
  }

  @Test
  void endsAStreamAndThoseBehindItIfTheEngineFreezesBetweenTokens() {
    List<Client> clients = offer(3, "a", STANDARD);
    clients.get(0).stream(2, 10);

    pass(30, true);

    assertThat(clients).allMatch(Client::isGivenUp);
  }

  @Test
  void waitsForThePrefillOfAnEngineThatAnswersNoProbes() {
    Client client = offer("a", STANDARD);
    client.stream(1, 10);
    pass(89, true);
    assertThat(client.isGivenUp()).isFalse();

    pass(2, true);

    assertThat(client.isGivenUp()).isTrue();
  }

  @Test
  void waitsForAnEngineThatAnswersProbesUnlessItIsStuckBetweenTokens() {
    Client client = offer("a", STANDARD);
    pass(500, false);
    client.stream(2, 10);
    pass(89, false);
    assertThat(client.isGivenUp()).isFalse();

    pass(2, false);

    assertThat(client.isGivenUp()).isTrue();
  }
}
