// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.api.continuation.TextApi;
import io.rhizome.node.serving.api.continuation.TextEvent;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares what several clients at once get from a node with what the engine itself answers. */
class ExactResponsesTest {
  private static final EventLoops LOOPS = NodeRuntime.system().eventLoops(1);
  private static final int CLIENTS = 4;
  private static final int SEEDS = 60;
  private static final List<String> TENANTS = List.of("", "default", "shop", "clinic");

  @TempDir Path dir;

  private final ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);
  private final List<AutoCloseable> open = new ArrayList<>();
  private EngineRegistry node;

  private interface Client {
    void run(Random random) throws Exception;
  }

  private static final class Answer implements ResponseListener {
    final ByteArrayOutputStream body = new ByteArrayOutputStream();

    /** Empty if the answer is complete. */
    final CompletableFuture<String> failure = new CompletableFuture<>();

    Map<String, String> headers = Map.of();

    @Override
    public void onHead(int status, Map<String, String> given) {
      headers = given;
    }

    @Override
    public void onChunk(byte[] bytes) {
      body.writeBytes(bytes);
    }

    @Override
    public void onCompleted() {
      failure.complete("");
    }

    @Override
    public void onFailed(ServingError cause) {
      failure.complete(cause.message());
    }
  }

  @BeforeEach
  void startNode() throws Exception {
    node = EngineAdapterTest.openRegistry(dir, LOOPS);
    open.add(node);
  }

  @AfterEach
  void close() throws Exception {
    clients.shutdownNow();
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  @AfterAll
  static void stop() {
    LOOPS.close();
  }

  @Test
  void everyTenantGetsOllamasOwnAnswerWhateverTheContext() throws Exception {
    RandomTextEngine engine = attach(RandomTextEngine.OLLAMA, false);

    forEachSeed(random -> {
      TextApi api = pick(random, List.of(TextApi.OLLAMA_CHAT, TextApi.OLLAMA_GENERATE));
      ObjectNode body = body(api, question(random, 5000));
      body.put("keep_alive", random.nextInt(3) - 1).put("shift", random.nextBoolean());
      ObjectNode options =
          body.putObject("options").put("num_gpu", 0).put("seed", random.nextInt(99));
      options.put("num_ctx", 1 + random.nextInt(12_000));

      assertThat(send(random, request(api, body)).body.toString(UTF_8))
          .isEqualTo(direct(engine, api, body));
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"vllm", "sglang", "llamacpp"})
  void aTranslatedRequestGetsTheEnginesOwnAnswerWhateverItsLimit(String owner) throws Exception {
    RandomTextEngine engine = attach(owner, false);

    forEachSeed(random -> {
      boolean chat = random.nextBoolean();
      TextApi api = chat ? TextApi.OLLAMA_CHAT : TextApi.OLLAMA_GENERATE;
      TextApi ownApi = chat ? TextApi.CHAT : TextApi.COMPLETION;
      String question = question(random, 130);
      String begun = chat && random.nextBoolean() ? question(random, 5) : "";
      ObjectNode asked = body(api, question);
      if (!begun.isEmpty()) {
        asked
            .withArrayProperty("messages")
            .addObject()
            .put("role", "assistant")
            .put("content", begun);
      }
      ObjectNode own = asked.deepCopy().put("continue_final_message", !begun.isEmpty());
      ObjectNode options = asked.put("raw", !chat).putObject("options");
      own.setAll(options.put("seed", random.nextInt(99)).put("top_k", 1 + random.nextInt(9)));
      int limit = pick(random, List.of(-1, 1 + random.nextInt(20), 150 + random.nextInt(50), 9999));
      options.put("num_predict", limit);
      int room = RandomTextEngine.CONTEXT_TOKENS - RandomTextEngine.tokens(question + begun).size();
      // A raw prompt leaves the last token of the context free.
      int most = chat || owner.equals("llamacpp") ? room : Math.max(1, room - 1);
      own.put("max_tokens", limit < 0 ? most : Math.min(limit, most));

      Answer answer = send(random, request(api, asked));

      assertThat(answer.failure.join()).matches(room > 0 ? "" : ".*context length.*");
      assertThat(text(api, answer.body.toByteArray()))
          .isEqualTo(text(ownApi, direct(engine, ownApi, own).getBytes(UTF_8)));
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {RandomTextEngine.OLLAMA, "vllm", "llamacpp"})
  void aContinuedStreamIsWhatItsLastEngineReadAndWrote(String owner) throws Exception {
    RandomTextEngine engine = attach(owner, false);

    forEachSeed(random -> assertThat(breakTwice(engine, random)).isEmpty());
  }

  @Test
  void aStreamAtATemplateThatTrimsIsExactOrFails() throws Exception {
    RandomTextEngine engine = attach("vllm", true);
    AtomicInteger failed = new AtomicInteger();

    forEachSeed(random -> {
      String failure = breakTwice(engine, random);
      if (!failure.isEmpty()) {
        assertThat(failure).endsWith("after white space");
        failed.incrementAndGet();
      }
    });

    assertThat(failed).hasValueBetween(1, SEEDS - 1);
  }

  /** Checks the text of a stream that moves twice, and returns its failure, if any. */
  private String breakTwice(RandomTextEngine engine, Random random) throws Exception {
    TextApi api = pick(random, List.of(TextApi.values()));
    String question = question(random, 10);
    EngineRequest request = request(api, body(api, question).put("max_tokens", 150));
    KeptResponse kept =
        Objects.requireNonNull(KeptResponse.of(request, new InFlightBytes(1 << 20, () -> 0)));
    Answer answer = send(random, request);
    kept.begin(200, answer.headers);
    StringBuilder seen = new StringBuilder(question);
    for (int breaks = 0; breaks < 2; breaks++) {
      for (TextEvent event :
          TextEvent.readAll(api, answer.body.toByteArray()).subList(0, random.nextInt(7))) {
        seen.append(text(api, kept.pass(event.raw().getBytes(UTF_8))));
      }
      assertThat(engine.transcripts).anyMatch(whole -> whole.startsWith(seen.toString()));
      assertThat(kept.obstacle()).isEmpty();
      answer = send(random, kept.next());
      if (!answer.failure.join().isEmpty()) {
        assertThat(answer.body.size()).isZero();
        return answer.failure.join();
      }
      kept.resume();
    }
    assertThat(seen + text(api, kept.pass(answer.body.toByteArray()))).isIn(engine.transcripts);
    assertThat(kept.breakAtEnd()).isEmpty();
    return "";
  }

  private RandomTextEngine attach(String owner, boolean trims) throws Exception {
    RandomTextEngine engine = new RandomTextEngine(owner, trims);
    ScriptedServer server = new ScriptedServer(engine);
    open.add(server);
    node.attach(server.address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    return engine;
  }

  private void forEachSeed(Client client) {
    List<Future<?>> runs = new ArrayList<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      // Neighbouring seeds would make the same first choice.
      Random random = new Random(new SplittableRandom(seed).nextLong());
      runs.add(
          clients.submit(() -> {
            client.run(random);
            return true;
          }));
    }
    for (int seed = 0; seed < SEEDS; seed++) {
      assertThatCode(runs.get(seed)::get).as("seed %d", seed).doesNotThrowAnyException();
    }
  }

  private Answer send(Random random, EngineRequest request) throws Exception {
    Answer answer = new Answer();
    node.call("m", request, FakeRequester.of(pick(random, TENANTS)), answer).request(1000);
    answer.failure.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    return answer;
  }

  private static String direct(RandomTextEngine engine, TextApi api, ObjectNode body) {
    return engine.answer(api.path(), body).split("\r\n\r\n", 2)[1];
  }

  private static String question(Random random, int maxPieces) {
    return String.join("", RandomTextEngine.pieces(random, 1 + random.nextInt(maxPieces))) + "?";
  }

  private static ObjectNode body(TextApi api, String question) {
    ObjectNode body = JsonNodeFactory.instance.objectNode().put("model", "m").put("stream", true);
    if (api == TextApi.COMPLETION || api == TextApi.OLLAMA_GENERATE) {
      return body.put("prompt", question);
    }
    body.putArray("messages").addObject().put("role", "user").put("content", question);
    return body;
  }

  private static EngineRequest request(TextApi api, ObjectNode body) {
    return new EngineRequest("POST", api.path(), Map.of(), body.toString().getBytes(UTF_8));
  }

  private static String text(TextApi api, byte[] events) {
    return TextEvent.readAll(api, events).stream()
        .map(TextEvent::text)
        .collect(Collectors.joining());
  }

  private static <T> T pick(Random random, List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
