// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static io.rhizome.node.engines.ScriptedServer.answer;
import static io.rhizome.node.engines.ScriptedServer.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Relaying;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.engines.probe.VectorProbes;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.vectors.VectorFingerprint;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the engine registries of several nodes against mocks, and passes their gossip by hand. */
class EngineWeightsTest {
  private static final EventLoops LOOPS = NodeRuntime.system().eventLoops(1);
  private static final String ACROSS = "[1.0,0.0]";
  private static final String UP = "[0.0,1.0]";

  @TempDir Path dir;

  private final List<AutoCloseable> open = new ArrayList<>();
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  private final Set<NodeId> revoked = new HashSet<>();
  private final AtomicLong nowNanos = new AtomicLong();
  private final AtomicLong gossipVersion = new AtomicLong();

  @AfterAll
  static void stop() {
    LOOPS.close();
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  @Test
  void keepsChatsAndEmbeddingsWithTheFirstWeightsAlsoWhileTheirEngineIsDown() throws Exception {
    Node node = new Node("a");
    Engine first = node.attach(new Engine('2', ACROSS));
    assertThat(node.embed()).contains(ACROSS);
    Engine older = node.attach(new Engine('1', UP));

    assertThat(node.chat()).isEqualTo("chunk weights 2");
    first.server.close();
    node.awaitDown(first);
    node.restart();
    node.awaitListing(older);

    assertThat(node.chat())
        .isEqualTo(
            "UNAVAILABLE 'm' keeps the weights ollama:2222222222222222, but the engine has"
                + " ollama:1111111111111111; to change the name, an operator runs"
                + " `rhizome engine use m --on a`");
    assertThat(node.embed()).startsWith("UNAVAILABLE 'm' keeps its vectors");
  }

  @Test
  void theProblemOfAChatModelGivesBothCommandsAndEachEndsIt() throws Exception {
    Node node = new Node("a");
    Engine first = node.attach(new Engine('1', ACROSS));
    Engine second = node.attach(new Engine('2', ACROSS));

    assertThat(node.engines.weightsProblems())
        .singleElement()
        .extracting(Problem::remedy)
        .isEqualTo(
            ("to give the name this engine's weights, run `rhizome engine use m --engine %s --on a`;"
                    + " to serve them under a name of their own, run"
                    + " `rhizome engine rename m m-222222 --engine %<s --on a`")
                .formatted(second.url()));

    assertThat(node.engines.use("m:latest", "")).isEqualTo(second.url());
    node.restart();
    node.awaitListing(first);
    node.awaitListing(second);
    assertThat(node.chat()).isEqualTo("chunk weights 2");

    assertThat(node.engines.rename("m", first.url(), "earlier")).isEqualTo(first.url());
    assertThat(node.ask("earlier", "/v1/completions", Map.of())).isEqualTo("chunk weights 1");
    assertThat(node.engines.weightsProblems()).isEmpty();
    assertThatThrownBy(() -> node.engines.use("none", "")).hasMessageContaining("'none'");
  }

  @Test
  void aChatsNameFollowsOnceAllItsEnginesHaveChanged() throws Exception {
    Node a = new Node("a");
    Node b = new Node("b");
    Engine atA = a.attach(new Engine('1', ACROSS));
    Engine atB = b.attach(new Engine('1', ACROSS));
    gossip();

    a.pull(atA, '2', ACROSS);
    assertThat(a.chat()).startsWith("UNAVAILABLE");
    assertThat(a.engines.eligibleHolders("m", false)).containsExactly(b.id);

    b.pull(atB, '2', ACROSS);
    assertThat(List.of(a.chat(), b.chat())).containsOnly("chunk weights 2");
    assertThat(a.engines.eligibleHolders("m", false)).isEmpty();
    assertThat(a.engines.weightsProblems()).isEmpty();
  }

  @Test
  void aNewNodeTakesNoNameFromAHolderThatItHasNeverSeenUntilThatIsRevoked() throws Exception {
    Node a = new Node("a");
    a.attach(new Engine('2', ACROSS));
    assertThat(a.chat()).isEqualTo("chunk weights 2");
    nodes.remove(a);
    Node b = new Node("b");
    b.attach(new Engine('1', ACROSS));

    assertThat(
            b.ask("m", "/v1/completions", Map.of(NameWeights.HEADER, a.engines.keptWeights("m"))))
        .as("before it has the decision")
        .startsWith("UNAVAILABLE 'm' keeps the weights ollama:2222");
    a.decisions.register().all().forEach(b.decisions.register()::merge);
    gossip();
    assertThat(b.chat()).startsWith("UNAVAILABLE");

    revoked.add(a.id);
    gossip();
    assertThat(b.chat()).isEqualTo("chunk weights 1");
  }

  @Test
  void anEmbeddersNameFollowsAnUpdateOnlyIfTheVectorsStay() throws Exception {
    Node node = new Node("a");
    Engine engine = node.attach(new Engine('1', ACROSS));
    assertThat(node.embed()).contains(ACROSS);

    node.pull(engine, '2', "[1.0,0.001]");
    assertThat(node.embed()).contains("[1.0,0.001]");

    node.pull(engine, '3', UP);
    assertThat(node.embed()).startsWith("UNAVAILABLE 'm' keeps its vectors");
    assertThat(node.engines.weightsProblems().get(0).remedy()).contains("search indexes");

    node.engines.use("m", "");
    assertThat(node.embed()).contains(UP);
    assertThat(node.engines.weightsProblems()).isEmpty();
  }

  @Test
  void aNameKeepsTheVectorsOfAnEmbeddingWhoseFirstProbeFailed() throws Exception {
    Node node = new Node("a");
    Engine engine = node.attach(new Engine('1', ACROSS));
    engine.failingProbes.set(1);
    assertThat(node.embed()).contains(ACROSS);

    node.pull(engine, '2', UP);

    assertThat(node.embed()).startsWith("UNAVAILABLE 'm' keeps its vectors");
  }

  @Test
  void givesNoVectorsWhileItsProbesFail() throws Exception {
    Node node = new Node("a");
    Engine engine = node.attach(new Engine('1', ACROSS));
    engine.failingProbes.set(2);

    assertThat(node.embed()).startsWith("UNAVAILABLE").contains("it answered 503");
    assertThat(node.embed()).contains(ACROSS);
  }

  @Test
  void leavesChatsToTheWeightsThatOnlyRelease06Has() throws Exception {
    Node old = new Node("old");
    old.protocol = Member.OLDEST_PROTOCOL;
    Engine first = old.attach(new Engine('1', ACROSS));
    Node upgraded = new Node("upgraded");
    upgraded.attach(new Engine('2', ACROSS));
    gossip();

    assertThat(upgraded.chat()).startsWith("UNAVAILABLE 'm' keeps the weights ollama:1111");
    assertThat(upgraded.engines.eligibleHolders("m", false)).containsExactly(old.id);
    assertThat(upgraded.engines.weightsProblems()).hasSize(1);

    old.pull(first, '2', ACROSS);
    assertThat(upgraded.chat()).isEqualTo("chunk weights 2");
    assertThat(upgraded.engines.weightsProblems()).isEmpty();
  }

  @Test
  void anEnginesOwnNameDoesNotLeadFromAnIndexToARenamedModel() throws Exception {
    Node node = new Node("a");
    Engine engine = node.attach(new Engine('1', ACROSS));
    assertThat(node.embed()).contains(ACROSS);
    node.engines.rename("m", "", "same");
    assertThat(node.engines.ownNames("same")).containsExactly("m:latest");

    node.pull(engine, '2', UP);

    assertThat(node.engines.ownNames("same")).isEmpty();
  }

  @Test
  void poolsChatsOfMlxAndOfNamedEnginesButNotTheirOtherVectors() throws Exception {
    Node a = new Node("a");
    Node mac = new Node("mac");
    Node named = new Node("named");
    a.attach(new Engine('1', ACROSS));
    Engine mlx = new Engine('2', UP);
    mlx.runner = "mlx";
    gossip();
    mac.attach(mlx);
    named.engines.attach(
        new Engine('3', UP).url(), Map.of("m", "m:latest"), "", "", EngineScope.DEFAULT);
    gossip();

    assertThat(mac.chat()).isEqualTo("chunk weights 2");
    assertThat(named.chat()).isEqualTo("chunk weights 3");
    assertThat(mac.engines.weightsProblems()).isEmpty();
    assertThat(a.engines.eligibleHolders("m", false)).isEmpty();

    assertThat(mac.embed()).startsWith("UNAVAILABLE embeddings of 'm' are left to");
    assertThat(a.embed()).contains(ACROSS);
    gossip();
    assertThat(named.embed()).startsWith("UNAVAILABLE");
    assertThat(mac.engines.eligibleHolders("m", true)).containsExactly(a.id);
  }

  @Test
  void loadsNoModelForAProbeUnlessItIsToAnswer() throws Exception {
    Node node = new Node("a");
    Engine first = node.attach(new Engine('1', ACROSS));
    Engine second = node.attach(new Engine('2', ACROSS));
    assertThat(node.chat()).isEqualTo("chunk weights 1");
    assertThat(first.embeddings).hasValue(0);

    for (int i = 0; i < 3; i++) {
      assertThat(node.embed()).contains(ACROSS);
      node.tick();
    }
    assertThat(first.embeddings).hasValue(VectorFingerprint.TEXTS.size() + 3);
    assertThat(second.embeddings).hasValue(0);

    first.server.close();
    node.awaitDown(first);
    assertThat(node.embed()).as("other weights with the same vectors").contains(ACROSS);
  }

  @Test
  void comparesServersThatTellNoWeightsAndNoticesTheirChange() throws Exception {
    Node node = new Node("a");
    Engine first = node.attach(new Engine(' ', ACROSS));
    assertThat(node.embed()).contains(ACROSS);
    Engine second = node.attach(new Engine(' ', UP));

    await().until(() -> !node.engines.weightsProblems().isEmpty());
    assertThat(node.engines.weightsProblems().get(0).summary()).startsWith(second.url());
    assertThat(node.embed()).contains(ACROSS);

    first.vector = "[-1,0]";
    nowNanos.addAndGet(VectorProbes.FRESH_NANOS);
    assertThat(node.embed()).startsWith("UNAVAILABLE 'm' keeps its vectors");
  }

  @Test
  void leavesEmbeddingsToAnotherKindIfTheFirstMakesNone() throws Exception {
    Node node = new Node("a");
    node.attach(new Engine(' ', "null"));
    node.attach(new Engine('1', UP));

    assertThat(node.embed()).contains("null");
    gossip();

    await().until(() -> node.embed().contains(UP));
  }

  @Test
  void aServerWithoutWeightsLeavesTheFirstEmbeddingToTheClaimantUnlessItMust() throws Exception {
    Node a = new Node("a");
    Node b = new Node("b");
    a.attach(new Engine(' ', ACROSS));
    gossip();
    b.attach(new Engine(' ', ACROSS));

    assertThat(b.embed()).startsWith("UNSUITABLE");
    assertThat(b.ask("m", "/v1/embeddings", Map.of(EngineRequest.INSIST, "true"))).contains(ACROSS);
    assertThat(a.ask("m", "/v1/embeddings", Map.of(NameWeights.HEADER, b.engines.keptWeights("m"))))
        .as("the same vectors, of which it has not heard yet")
        .contains(ACROSS);
  }

  /** Lets all nodes exchange their advertisements and decisions, until nothing changes. */
  private void gossip() {
    for (int round = 0; round < 3; round++) {
      for (Node node : nodes) {
        for (Node other : nodes) {
          if (node.protocol == Member.PROTOCOL && other.protocol == Member.PROTOCOL) {
            other.decisions.register().all().forEach(node.decisions.register()::merge);
          }
        }
        gossipVersion.incrementAndGet();
        node.engines.tick();
      }
    }
  }

  /**
   * An Ollama with one model that it never loads, or with a space as its digit any other server.
   */
  private final class Engine {
    final ScriptedServer server;
    final AtomicInteger embeddings = new AtomicInteger();
    final AtomicInteger failingProbes = new AtomicInteger();
    volatile char digit;
    volatile String vector;
    volatile String runner = "";

    Engine(char digit, String vector) throws IOException {
      this.digit = digit;
      this.vector = vector;
      server = new ScriptedServer((out, self) -> write(out, respond(self.current())));
      open.add(server);
    }

    String url() {
      return server.address().toString();
    }

    private String respond(String request) {
      String path = request.split(" ", 3)[1];
      if (request.contains(VectorFingerprint.TEXTS.get(0)) && failingProbes.getAndDecrement() > 0) {
        return answer("503 Service Unavailable", "{}");
      }
      String body =
          switch (path) {
            case "/v1/models" -> "{'data':[{'id':'m:latest','created':%d}]}".formatted((int) digit);
            case "/v1/embeddings", "/api/embed" -> {
              embeddings.incrementAndGet();
              yield "{'data':[{'embedding':%s}],'embeddings':[%<s]}".formatted(vector);
            }
            case "/v1/completions" -> "weights " + digit;
            case "/api/tags" ->
                "{'models':[{'model':'m:latest','digest':'%s','details':{'runner':'%s'}}]}"
                    .formatted(String.valueOf(digit).repeat(64), runner);
            default -> "{'models':[]}";
          };
      return digit == ' ' && !path.startsWith("/v1/")
          ? answer("404 Not Found", "{}")
          : answer("200 OK", body.replace('\'', '"'));
    }
  }

  private final class Node {
    final NodeId id;
    final String name;
    Decisions decisions;
    EngineRegistry engines;
    volatile List<Residency> advertised = List.of();
    volatile int protocol = Member.PROTOCOL;

    Node(String name) throws IOException {
      this.name = name;
      id = NodeId.ofPublicKey(name.getBytes(UTF_8));
      decisions = new Decisions(StateDirectory.open(dir.resolve(name)), Runnable::run);
      engines = open(decisions);
      nodes.add(this);
    }

    void restart() throws IOException {
      engines.close();
      decisions = new Decisions(StateDirectory.open(dir.resolve(name)), Runnable::run);
      engines = open(decisions);
    }

    private EngineRegistry open(Decisions register) throws IOException {
      EngineRegistry opened =
          EngineRegistry.open(
              List.of(),
              StateDirectory.open(dir.resolve(name)),
              new EngineRegistry.Dependencies(
                  new ParserThreads(LOOPS, Runnable::run),
                  this::members,
                  Stream::empty,
                  register,
                  revoked::contains,
                  () -> name,
                  models -> advertised = models,
                  List::of,
                  () -> false,
                  model -> false,
                  () -> Bytes.of(new byte[32]),
                  nowNanos::get));
      open.add(opened);
      return opened;
    }

    private MembershipView members() {
      SortedMap<NodeId, Member> members = new TreeMap<>();
      for (Node node : nodes) {
        Endpoint at = new Endpoint(node.name, 7700);
        NodeState state =
            new NodeState(at, at, new TreeMap<>(Map.of("name", node.name)), node.advertised);
        members.put(
            node.id,
            new Member(
                node.id,
                Member.Status.ALIVE,
                1,
                state,
                0,
                Reachability.DIRECT,
                null,
                Relaying.NONE,
                node.protocol));
      }
      return new MembershipView(id, gossipVersion.get(), members);
    }

    Engine attach(Engine engine) throws Exception {
      engines.attach(engine.url(), Map.of(), "", "", EngineScope.DEFAULT);
      return engine;
    }

    void tick() {
      nowNanos.addAndGet(Duration.ofSeconds(2).toNanos());
      engines.tick();
    }

    void pull(Engine engine, char digit, String vector) {
      engine.vector = vector;
      engine.digit = digit;
      awaitListing(engine);
      gossip();
    }

    void awaitListing(Engine engine) {
      awaitStatus(
          engine,
          status ->
              status.models().stream()
                  .anyMatch(model -> model.model().weights().endsWith("" + engine.digit)));
    }

    void awaitDown(Engine engine) {
      awaitStatus(engine, status -> status.state() == EngineState.UNREACHABLE);
    }

    private void awaitStatus(Engine engine, Predicate<EngineStatus> wanted) {
      await()
          .pollInterval(Duration.ofMillis(20))
          .until(() -> {
            tick();
            return engines.list().stream()
                .anyMatch(status -> status.url().equals(engine.url()) && wanted.test(status));
          });
      gossip();
    }

    String chat() throws InterruptedException {
      return ask("m", "/v1/completions", Map.of());
    }

    String embed() throws InterruptedException {
      return ask("m", "/v1/embeddings", Map.of());
    }

    String ask(String model, String path, Map<String, String> headers) throws InterruptedException {
      RecordedResponse reply = new RecordedResponse();
      byte[] body = "{\"model\":\"%s\",\"input\":\"hi\"}".formatted(model).getBytes(UTF_8);
      engines
          .call(
              model, new EngineRequest("POST", path, headers, body), FakeRequester.ANONYMOUS, reply)
          .request(10);
      String first = reply.next();
      return first.startsWith("head") ? reply.next() : first;
    }
  }
}
