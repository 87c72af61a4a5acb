// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static io.rhizome.node.Patience.await;
import static io.rhizome.node.engines.ScriptedServer.answer;
import static io.rhizome.node.engines.ScriptedServer.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.engines.probe.EngineHealth;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineRegistryTest {
  private static final EventLoops LOOPS = NodeRuntime.system().eventLoops(1);
  private static final NodeId LOWER = id(1);
  private static final NodeId SELF = id(2);
  private static final String LIST =
      "{\"data\":[{\"id\":\"llama3.2:3b\",\"owned_by\":\"vllm\",\"max_model_len\":100}]}";

  @TempDir Path dir;

  private final List<AutoCloseable> open = new ArrayList<>();
  private final AtomicLong nowNanos = new AtomicLong();
  private volatile String list = LIST;
  private boolean locationRules;
  private List<AbsentHolders.Holding> absent = List.of();
  private List<Gpu> gpus = List.of();
  private MembershipView members = new MembershipView(SELF, 1, new TreeMap<>());

  private static NodeId id(int first) {
    byte[] bytes = new byte[NodeId.BYTES];
    bytes[0] = (byte) first;
    return NodeId.of(bytes);
  }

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

  private EngineRegistry engines() throws IOException {
    EngineRegistry engines =
        EngineRegistry.open(
            List.of(),
            StateDirectory.open(dir),
            new EngineRegistry.Dependencies(
                new ParserThreads(LOOPS, Runnable::run),
                () -> members,
                () -> absent.stream(),
                new Decisions(StateDirectory.open(dir), Runnable::run),
                node -> false,
                () -> "10.0.0.2",
                held -> {},
                () -> gpus,
                () -> false,
                model -> locationRules,
                () -> Bytes.of(new byte[32]),
                nowNanos::get));
    open.add(engines);
    return engines;
  }

  @Test
  void keepsThePreferenceAcrossChangesOfEnginesAndARestart() throws Exception {
    EngineRegistry engines = engines();
    engines.prefer(true);
    attach(engines, engine("one"));

    assertThat(engines.forecast("llama3.2-3b")).map(Forecast::preferred).contains(true);
    assertThat(engines().isPreferred()).isTrue();
  }

  @Test
  void offersAFoundEngineOnceAndDoesNotStoreIt() throws Exception {
    EngineRegistry engines = engines();
    String url = engine("found").address().toString();
    List<Integer> ports = List.of(URI.create(url).getPort());

    engines.search(ports);
    engines.search(ports);
    String other = engine("attached").address().toString();
    engines.attach(other, Map.of(), "", "", new EngineScope(List.of(), List.of()));

    assertThat(engines.urls()).containsExactly(url, other);
    assertThat(engines().urls()).containsExactly(other);
  }

  @Test
  void aDetachedEngineStaysDetachedUntilItIsAddedAgain() throws Exception {
    for (String addedAs : List.of("", "127.0.0.1", "localhost", "[::ffff:127.0.0.1]")) {
      EngineRegistry engines = engines();
      EngineAddress address = engine("one").address();
      List<Integer> ports = List.of(address.port());
      engines.search(ports);
      if (!addedAs.isEmpty()) {
        engines.attach(
            "http://" + addedAs + ":" + address.port(), Map.of(), "", "", EngineScope.DEFAULT);
      }
      assertThat(engines.urls()).as(addedAs).hasSize(1);

      engines.detach("http://LOCALHOST:" + address.port() + "/v1/");
      engines.search(ports);
      EngineRegistry restarted = engines();
      restarted.search(ports);

      assertThat(engines.models()).as(addedAs).isEmpty();
      assertThat(restarted.urls()).as(addedAs).isEmpty();
      restarted.attach(address.toString(), Map.of(), "", "", EngineScope.DEFAULT);
      assertThat(ask(restarted, "hi")).isEqualTo("chunk one");
      restarted.detach(address.toString());
    }
  }

  @Test
  void aLimitReplacesTheEngineUnderItsOtherSpelling() throws Exception {
    list = "{\"data\":[{\"id\":\"shared\"},{\"id\":\"hidden\"}]}";
    EngineRegistry engines = engines();
    int port = attach(engines, engine("one")).address().port();

    engines.attach(
        "http://localhost:" + port,
        Map.of(),
        "",
        "",
        new EngineScope(List.of("shared"), List.of()));

    assertThat(engines.models()).extracting(Residency::model).containsExactly("shared");
  }

  @Test
  void searchesNoMoreOnceTheRecordOfDetachedEnginesIsLost() throws Exception {
    List<Integer> ports = List.of(engine("detached").address().port());
    Files.writeString(dir.resolve("engines.json"), "damaged");
    EngineRegistry engines = engines();

    engines.search(ports);
    String added = attach(engines, engine("added")).address().toString();
    EngineRegistry restarted = engines();
    restarted.search(ports);

    assertThat(engines.urls()).containsExactly(added);
    assertThat(restarted.urls()).containsExactly(added);
  }

  @Test
  void asksForQuickTicksFromTheFirstRequestAfterAPauseUntilTheNextPause() throws Exception {
    EngineRegistry engines = engines();
    AtomicInteger calls = new AtomicInteger();
    engines.onUse(calls::incrementAndGet);
    assertThat(engines.isBusy()).isFalse();
    engines.attach(engine("first").address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    assertThat(calls).as("a new engine ends the sleep").hasValue(1);

    ask(engines, "a");
    engines.tick();
    assertThat(engines.isBusy()).isTrue();
    ask(engines, "b");

    assertThat(calls).hasValue(2);
    await()
        .until(() -> {
          engines.tick();
          return !engines.isBusy();
        });
  }

  @Test
  void theSearchLeavesAnEngineToItsOperatorsSettings() throws Exception {
    EngineRegistry engines = engines();
    int port = URI.create(engine("found").address().toString()).getPort();
    engines.search(List.of(port));

    engines.attach(
        "http://localhost:" + port,
        Map.of(),
        "",
        "",
        new EngineScope(List.of("llama3.2:3b"), List.of()));
    engines.search(List.of(port));

    assertThat(engines.urls()).containsExactly("http://localhost:" + port);
  }

  /** An engine that answers each request for its model with {@code name}. */
  private ScriptedServer engine(String name) throws IOException {
    ScriptedServer server =
        new ScriptedServer((out, self) -> {
          self.requests.remove(self.current());
          boolean listing = self.current().startsWith("GET /v1/models");
          write(out, answer("200 OK", listing ? list : name));
        });
    open.add(server);
    return server;
  }

  private static String ask(EngineRegistry engines, String prompt) throws InterruptedException {
    return ask(engines, "/v1/completions", FakeRequester.ANONYMOUS, prompt);
  }

  private static String ask(EngineRegistry engines, String path, Requester requester, String prompt)
      throws InterruptedException {
    RecordedResponse reply = new RecordedResponse();
    byte[] body =
        "{\"model\":\"llama3.2-3b\",\"prompt\":\"%s\"}"
            .formatted(prompt)
            .getBytes(StandardCharsets.UTF_8);
    EngineRequest request = new EngineRequest("POST", path, Map.of(), body);
    engines.call("llama3.2-3b", request, requester, reply).request(10);
    String first = reply.next();
    return first.startsWith("head") ? reply.next() : first;
  }

  @Test
  void keepsAConversationAtTheEngineOfThisNodeThatHasItsCache() throws Exception {
    EngineRegistry engines = engines();
    String first = engine("first").address().toString();
    String second = engine("second").address().toString();
    engines.attach(first, Map.of(), "lab", "", EngineScope.DEFAULT);
    engines.attach(second, Map.of(), "plant", "", EngineScope.DEFAULT);
    engines.attach(
        engine("third").address().toString(), Map.of(), "plant", "", EngineScope.DEFAULT);
    FakeRequester atPlant = new FakeRequester("", Set.of(), Set.of("plant"));
    FakeRequester anywhere = FakeRequester.ANONYMOUS;
    String path = "/v1/completions";

    assertThat(ask(engines, path, atPlant.with(Prompt.of(128, List.of(1, 2))), "a"))
        .contains("second");

    assertThat(ask(engines, path, anywhere.with(Prompt.of(192, List.of(1, 2, 3))), "ab"))
        .contains("second");
    assertThat(ask(engines, path, anywhere.with(Prompt.of(128, List.of(7, 8))), "c"))
        .contains("first");
  }

  /** An Ollama whose model has these weights, and that answers with their first digit. */
  private ScriptedServer ollama(char digit, int created, String moreOfTag, AtomicBoolean hangs)
      throws IOException {
    String tags =
        "{\"models\":[{\"model\":\"llama3.2:3b\",\"digest\":\"%s\"%s}]}"
            .formatted(String.valueOf(digit).repeat(64), moreOfTag);
    ScriptedServer server =
        new ScriptedServer((out, self) -> {
          String request = self.current();
          if (request.startsWith("GET /v1/models")) {
            write(
                out,
                answer(
                    "200 OK",
                    "{\"data\":[{\"id\":\"llama3.2:3b\",\"created\":%d}]}".formatted(created)));
          } else if (request.contains(" /api/") && !request.contains("/api/generate")) {
            write(out, answer("200 OK", tags));
          } else {
            await().forever().until(() -> !hangs.get());
            write(out, answer("200 OK", "weights " + digit));
          }
        });
    open.add(server);
    return server;
  }

  private ScriptedServer attachOllama(EngineRegistry engines, char digit, int created)
      throws Exception {
    return attach(engines, ollama(digit, created, "", new AtomicBoolean()));
  }

  private static ScriptedServer attach(EngineRegistry engines, ScriptedServer server)
      throws Exception {
    engines.attach(server.address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    return server;
  }

  private List<EngineOutages.Fault> tickAndListFaults(EngineRegistry engines) {
    nowNanos.addAndGet(EngineHealth.PERIOD_NANOS);
    engines.tick();
    return engines.faults();
  }

  @Test
  void keepsRestrictedRequestsFromAModelThatTheEngineForwards() throws Exception {
    EngineRegistry engines = engines();
    attach(
        engines,
        ollama('1', 1, ",\"remote_host\":\"https://models.example\"", new AtomicBoolean()));

    assertThat(
            ask(engines, "/v1/completions", new FakeRequester("", Set.of(), Set.of("plant")), "hi"))
        .endsWith("because the engine forwards this model to https://models.example");
    assertThat(ask(engines, "hi")).isEqualTo("chunk weights 1");
  }

  @Test
  void movesARequestFromAStuckEngineAndReportsItUntilATestIsAnswered() throws Exception {
    EngineRegistry engines = engines();
    AtomicBoolean hangs = new AtomicBoolean(true);
    String url = attach(engines, ollama('1', 1, "", hangs)).address().toString();
    attachOllama(engines, '1', 1);
    RecordedResponse reply = new RecordedResponse();
    byte[] body = "{\"model\":\"llama3.2-3b\"}".getBytes(StandardCharsets.UTF_8);
    engines
        .call(
            "llama3.2-3b",
            new EngineRequest("POST", "/api/generate", Map.of(), body),
            FakeRequester.ANONYMOUS,
            reply)
        .request(10);
    await().until(() -> engines.list().get(0).running() == 1);

    nowNanos.addAndGet(Duration.ofSeconds(80).toNanos());
    assertThat(tickAndListFaults(engines)).isEmpty();
    nowNanos.addAndGet(Duration.ofSeconds(10).toNanos());
    assertThat(tickAndListFaults(engines))
        .containsExactly(
            new EngineOutages.Fault(
                url,
                EngineState.READY,
                "it answers probes, but makes no progress with llama3.2-3b",
                List.of(),
                false));
    assertThat(reply.next()).startsWith("head 200");

    hangs.set(false);
    await().until(() -> tickAndListFaults(engines).isEmpty());
  }

  @Test
  void givesAnAbortedAnswerToAnotherEngine() throws Exception {
    EngineRegistry engines = engines();
    attach(engines, engine("{\"choices\":[{\"text\":\"half\",\"finish_reason\":\"abort\"}]}"));
    assertThat(ask(engines, "hi")).isEqualTo("MAY_HAVE_RUN the engine aborted its answer");

    String whole = "{\"message\":{\"arguments\":{\"done\":false}},\"done\":true}";
    attach(engines, engine(whole));
    assertThat(ask(engines, "hi")).isEqualTo("chunk " + whole);
  }

  @Test
  void keepsAttachedEnginesOverRestarts() throws Exception {
    String url = engine("one").address().toString();
    EngineRegistry before = engines();

    before.attach(
        url + "/v1/", Map.of("mine", "llama3.2:3b"), "lab", "secret", EngineScope.DEFAULT);

    assertThat(before.models()).extracting(Residency::model).containsExactly("mine");
    EngineRegistry after = engines();
    assertThat(after.list())
        .singleElement()
        .satisfies(engine -> assertThat(engine.url()).isEqualTo(url))
        .satisfies(engine -> assertThat(engine.site()).isEqualTo("lab"));
    after.tick();
    await().until(() -> !after.models().isEmpty());
    after.detach(url);
    assertThat(after.models()).isEmpty();
    assertThat(engines().list()).isEmpty();
  }

  @Test
  void countsTheCopyThatRenamesALargeRequest() throws Exception {
    list = LIST.replace(",\"max_model_len\":100", "");
    EngineRegistry engines = engines();
    engines.attach(engine("one").address().toString(), Map.of(), "", "", EngineScope.DEFAULT);

    assertThat(ask(engines, "a".repeat(1 << 20))).contains("too many large requests");
  }

  @Test
  void changesNothingIfTheListCannotBeWritten() throws Exception {
    EngineRegistry engines = engines();
    String kept = engine("kept").address().toString();
    String other = engine("other").address().toString();
    engines.attach(kept, Map.of(), "", "", EngineScope.DEFAULT);
    Files.createDirectories(dir.resolve(".engines.json.tmp/in-the-way"));

    assertThatThrownBy(() -> engines.attach(other, Map.of(), "", "", EngineScope.DEFAULT))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> engines.attach(kept, Map.of(), "lab", "", EngineScope.DEFAULT))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> engines.detach(kept)).isInstanceOf(IOException.class);

    assertThat(engines.list())
        .extracting(engine -> engine.url() + engine.site())
        .containsExactly(kept);
    assertThat(ask(engines, "hi")).isEqualTo("chunk kept");
  }

  @Test
  void readsAListWithoutAFormatNumber() throws Exception {
    Files.writeString(
        dir.resolve("engines.json"),
        """
        {"engines": [{"url": "http://127.0.0.1:11434", "names": {}, "site": "lab", "key": ""}]}
        """);

    assertThat(engines().list()).extracting(EngineStatus::site).containsExactly("lab");
  }

  @Test
  void setsAsideAListThatItCannotRead() throws Exception {
    for (String text :
        List.of(
            "",
            "null",
            "[]",
            "{\"engines\":[",
            "{\"engines\":[{}]}",
            "{\"format\":9,\"engines\":[]}")) {
      Files.writeString(dir.resolve("engines.json"), text);

      assertThat(engines().list()).isEmpty();
      assertThat(dir.resolve("engines.json.unread")).hasContent(text);
      assertThat(dir.resolve("engines.json")).doesNotExist();
    }
  }

  @Test
  void sendsAnAddedPathOnlyToTheEngineThatHasIt() throws Exception {
    EngineRegistry engines = engines();
    EngineScope scope = new EngineScope(List.of(), List.of("/v1/summarize"));
    engines.attach(engine("plain").address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    assertThat(ask(engines, "/v1/summarize", FakeRequester.ANONYMOUS, "hi"))
        .startsWith("UNSUITABLE")
        .contains("--path");

    String url = engine("open").address().toString();
    engines.attach(url, Map.of(), "", "", scope);

    assertThat(ask(engines, "/v1/summarize", FakeRequester.ANONYMOUS, "hi"))
        .isEqualTo("chunk open");
    assertThat(engines().list()).extracting(EngineStatus::scope).contains(scope);
    assertThatThrownBy(() ->
            engines.attach(
                url, Map.of(), "", "", new EngineScope(List.of(), List.of("/v1/../api/pull"))))
        .hasMessageStartingWith("'/v1/../api/pull' cannot be allowed");
  }

  @Test
  void offersOnlyTheModelsThatItsOperatorNames() throws Exception {
    list = "{\"data\":[{\"id\":\"llama3.2:3b\"},{\"id\":\"qwen3:8b\"},{\"id\":\"a/b\"}]}";
    EngineRegistry engines = engines();
    String url = engine("one").address().toString();

    engines.attach(
        url,
        Map.of("mine", "a/b"),
        "",
        "",
        new EngineScope(List.of("qwen3:8b", "mine"), List.of()));

    assertThat(engines.models()).extracting(Residency::model).containsExactly("mine", "qwen3-8b");
    assertThat(ask(engines, "hi")).startsWith("UNAVAILABLE");
    assertThatThrownBy(() ->
            engines.attach(url, Map.of(), "", "", new EngineScope(List.of("qwen"), List.of())))
        .hasMessage("--only: the engine has no model 'qwen'; it has: a-b, llama3.2-3b, qwen3-8b");
  }

  /**
   * Threat model: an attached engine cannot "get prompts that location rules keep from its site".
   */
  @Test
  void skipsOnlyTheEnginesAtSitesThatPolicyExcludes() throws Exception {
    EngineRegistry engines = engines();
    Requester restricted = new FakeRequester("", Set.of(), Set.of("plant"));
    engines.attach(engine("lab").address().toString(), Map.of(), "lab", "", EngineScope.DEFAULT);
    assertThat(ask(engines, "/v1/completions", restricted, "hi"))
        .endsWith("the engine's site 'lab': excluded");

    engines.attach(engine("here").address().toString(), Map.of(), "", "", EngineScope.DEFAULT);

    assertThat(ask(engines, "/v1/completions", restricted, "hi")).isEqualTo("chunk here");
  }

  @Test
  void needsTheSiteOfAnEngineOffThisMachineOnlyForLocationRules() throws Exception {
    EngineRegistry engines = engines();
    Requester restricted = new FakeRequester("", Set.of(), Set.of("plant"));
    // The node does not recognize this form of the loopback address as its own machine.
    String url = "http://[::ffff:127.0.0.1]:" + engine("far").address().port();
    engines.attach(url, Map.of(), "", "", EngineScope.DEFAULT);
    assertThat(ask(engines, "hi")).isEqualTo("chunk far");

    locationRules = true;

    assertThat(ask(engines, "/v1/completions", restricted, "hi"))
        .startsWith("UNAVAILABLE")
        .contains("--site");
    assertThat(engines.list().get(0).problem()).contains("--site");
    assertThatThrownBy(() -> engines.attach(url, Map.of(), "", "", EngineScope.DEFAULT))
        .hasMessageContaining("--site");
    engines.attach(url, Map.of(), "plant", "", EngineScope.DEFAULT);
    assertThat(ask(engines, "/v1/completions", restricted, "hi")).isEqualTo("chunk far");
  }

  @Test
  void saysWhyAnEngineCannotBeAttached() throws Exception {
    EngineRegistry engines = engines();
    ScriptedServer gone = engine("gone");
    gone.close();

    assertThatThrownBy(
            () -> engines.attach(gone.address().toString(), Map.of(), "", "", EngineScope.DEFAULT))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("nothing listens there; start the engine");
    assertThatThrownBy(() -> engines.attach("gpu:8000", Map.of(), "", "", EngineScope.DEFAULT))
        .hasMessageContaining("'gpu:8000' is not the URL of an engine");
    String url = engine("one").address().toString();
    assertThatThrownBy(() -> engines.attach(url, Map.of("a", "b"), "", "", EngineScope.DEFAULT))
        .hasMessage("the engine has no model 'b'; it has: llama3.2:3b");
    assertThat(engines.list()).isEmpty();
  }

  @Test
  void givesARequestToAnotherEngineIfOneDied() throws Exception {
    EngineRegistry engines = engines();
    ScriptedServer dying = engine("dying");
    engines.attach(dying.address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    engines.attach(engine("other").address().toString(), Map.of(), "", "", EngineScope.DEFAULT);

    dying.close();

    assertThat(ask(engines, "hi")).isEqualTo("chunk other");
    assertThat(ask(engines, "hi")).isEqualTo("chunk other");
  }

  @Test
  void answersOnABusyGpuUnlessAPeerHasTheModel() throws Exception {
    EngineRegistry engines = engines();
    engines.attach(engine("one").address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    gpus = List.of(new Gpu("GPU-1", "NVIDIA L4", 1, 0, 60));
    nowNanos.addAndGet(GpuYield.DELAY_NANOS);
    engines.tick();

    assertThat(engines.yieldsGpu()).isTrue();
    assertThat(ask(engines, "hi")).isEqualTo("chunk one");

    members =
        membersWith(List.of(EngineResidency.of("llama3.2-3b", "", "far", EngineModel.named("m"))));
    assertThat(ask(engines, "hi")).endsWith("the GPU is busy with other work");
  }

  @Test
  void letsTheEngineDecideOnALongPromptUnlessAPeerMayDoBetter() throws Exception {
    EngineRegistry engines = engines();
    engines.attach(engine("one").address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    String prompt = "word ".repeat(200);
    assertThat(ask(engines, prompt)).isEqualTo("chunk one");

    members =
        membersWith(List.of(EngineResidency.of("llama3.2-3b", "", "far", EngineModel.named("m"))));

    assertThat(ask(engines, prompt))
        .startsWith("UNSUITABLE")
        .endsWith("its context has 100 tokens, and the prompt about 168");
    assertThat(ask(engines, "/v1/messages/count_tokens", FakeRequester.ANONYMOUS, prompt))
        .isEqualTo("chunk one");
  }

  @Test
  void advertisesTheModelsOfAnEngineThatIsDownAsAway() throws Exception {
    EngineRegistry engines = engines();
    ScriptedServer server = engine("one");
    engines.attach(server.address().toString(), Map.of(), "", "", EngineScope.DEFAULT);

    server.close();
    engines.tick();

    await().until(() -> EngineResidency.isAway(engines.models().get(0)));
    assertThat(engines.ownNames("llama3.2-3b")).containsExactly("llama3.2:3b");
    engines.detach(server.address().toString());
    assertThat(engines.models()).isEmpty();
  }

  /** Threat model: an attached engine cannot "take the name of a stored model". */
  @Test
  void offersNoModelUnderTheNameOfAStoredOneThatAMemberHolds() throws Exception {
    members =
        membersWith(
            List.of(new Residency("llama3.2-3b", 1, "ab".repeat(32), Residency.State.STORED)));
    EngineRegistry engines = engines();
    attach(engines, engine("one"));

    assertThat(engines.models()).isEmpty();
    assertThat(engines.list().get(0).models().get(0).hidden())
        .startsWith("a stored model has this name");

    members = new MembershipView(SELF, 3, new TreeMap<>());
    engines.tick();

    assertThat(engines.models()).extracting(Residency::model).containsExactly("llama3.2-3b");
  }

  @Test
  void offersNoModelUnderTheNameOfAStoredOneUntilItsAbsentHolderIsForgotten() throws Exception {
    Residency stored = new Residency("llama3.2-3b", 1, "ab".repeat(32), Residency.State.READY);
    NodeState state = membersWith(List.of(stored)).member(LOWER).orElseThrow().state();
    Member dead = new Member(LOWER, Member.Status.DEAD, 1, state, 0);
    members = new MembershipView(SELF, 2, new TreeMap<>(Map.of(LOWER, dead)));
    EngineRegistry engines = engines();
    attach(engines, engine("one"));
    assertThat(engines.models()).isEmpty();

    absent = List.of(new AbsentHolders.Holding(LOWER, "first", "", stored));
    members = new MembershipView(SELF, 3, new TreeMap<>());
    engines.tick();
    assertThat(engines.models()).isEmpty();
    assertThat(engines.list().get(0).models().get(0).hidden()).contains("on first, which is away");

    absent = List.of();
    nowNanos.addAndGet(10_000_000_000L);
    engines.tick();
    assertThat(engines.models()).extracting(Residency::model).containsExactly("llama3.2-3b");
  }

  @Test
  void leavesAnEngineToTheNodeWithTheLowerId() throws Exception {
    EngineRegistry engines = engines();
    String url = engine("one").address().toString();
    engines.attach(url, Map.of(), "", "", EngineScope.DEFAULT);
    List<Residency> offered = engines.models();

    members = membersWith(offered);
    engines.tick();

    assertThat(offered).hasSize(1);
    assertThat(engines.models()).isEmpty();
    assertThat(engines.list().get(0).models().get(0).hidden()).isEqualTo("offered by first");

    members = new MembershipView(SELF, 3, new TreeMap<>());
    engines.tick();
    assertThat(engines.models()).isEqualTo(offered);
  }

  @Test
  void offersAnEngineWhoseAddressAnotherSiteUsesToo() throws Exception {
    EngineRegistry engines = engines();
    String url = engine("one").address().toString();
    engines.attach(url, Map.of(), "berlin", "", EngineScope.DEFAULT);
    members = membersWith(engines.models());

    moveTo("boston");
    engines.attach(url, Map.of(), "", "", EngineScope.DEFAULT);
    assertThat(engines.models()).hasSize(1);

    moveTo("berlin");
    engines.tick();
    assertThat(engines.models()).isEmpty();
  }

  private void moveTo(String site) {
    Endpoint at = new Endpoint("10.0.0.2", 7700);
    NodeState state = new NodeState(at, at, new TreeMap<>(Map.of("site", site)), List.of());
    SortedMap<NodeId, Member> all = new TreeMap<>(members.members());
    all.put(SELF, new Member(SELF, Member.Status.ALIVE, 1, state, 0));
    members = new MembershipView(SELF, members.version() + 1, all);
  }

  private static MembershipView membersWith(List<Residency> models) {
    SortedMap<String, String> labels = new TreeMap<>(Map.of("name", "first"));
    Endpoint at = new Endpoint("10.0.0.1", 7700);
    NodeState state = new NodeState(at, at, labels, models);
    SortedMap<NodeId, Member> members = new TreeMap<>();
    members.put(LOWER, new Member(LOWER, Member.Status.ALIVE, 1, state, 0));
    return new MembershipView(SELF, 2, members);
  }

  @Test
  void letsTheOnlyEngineDrainAndEndsItsStreamOnceItIsSilentEvenIfDetached() throws Exception {
    BlockingQueue<String> tokens = new LinkedBlockingQueue<>(List.of("one"));
    ScriptedServer server =
        new ScriptedServer((out, self) -> {
          if (!self.current().startsWith("POST")) {
            write(out, answer("200 OK", list));
            return;
          }
          write(out, ScriptedServer.STREAM_HEAD);
          while (true) {
            write(out, ScriptedServer.chunk(tokens.take()));
          }
        });
    open.add(server);
    EngineRegistry engines = engines();
    attach(engines, server);
    RecordedResponse reply = new RecordedResponse();
    byte[] body = "{\"model\":\"llama3.2-3b\"}".getBytes(StandardCharsets.UTF_8);
    EngineRequest request = new EngineRequest("POST", "/v1/completions", Map.of(), body);
    engines.call("llama3.2-3b", request, FakeRequester.ANONYMOUS, reply).request(10);
    assertThat(reply.next()).startsWith("head 200");
    assertThat(reply.next()).isEqualTo("chunk one");

    server.closePort();
    engines.tick();
    await().until(() -> !engines.faults().isEmpty());
    for (int i = 0; i < 5; i++) {
      nowNanos.addAndGet(EngineHealth.DRAIN_NANOS - 1);
      engines.tick();
      tokens.add("more");
      assertThat(reply.next()).isEqualTo("chunk more");
    }

    engines.detach(server.address().toString());
    nowNanos.addAndGet(EngineHealth.DRAIN_NANOS);
    engines.tick();
    assertThat(reply.next()).isEqualTo("MAY_HAVE_RUN the engine does not answer");
  }
}
