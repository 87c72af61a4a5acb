// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import static io.rhizome.mesh.v1.PairingPurpose.CONNECT;
import static io.rhizome.mesh.v1.PairingPurpose.JOIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Endpoint;
import io.rhizome.mesh.v1.BeginPairingRequest;
import io.rhizome.mesh.v1.BeginPairingResponse;
import io.rhizome.mesh.v1.FinishPairingRequest;
import io.rhizome.mesh.v1.FinishPairingResponse;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.mesh.v1.PairingExchangeServiceGrpc;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.MeshServer;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.mesh.transport.TestLinks;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.KeyText;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.enrollment.MeshRules;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.node.policy.enrollment.TokenKey;
import io.rhizome.v1.CodeInfo.State;
import io.rhizome.v1.CreateCodeRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both sides of the exchange, over a mesh port on loopback, with the real rules of policy. */
@Tag("slow")
final class PairingTest {
  private static final int MAX_BYTES = 1 << 20;

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong wallMillis = new AtomicLong(1_800_000_000_000L);
  private final NodeRuntime runtime = NodeRuntime.system();
  private final EventLoops loops = runtime.eventLoops(2);
  private final PairingCodes codes =
      new PairingCodes(
          new NodeRuntime(
              nanos::get,
              () -> Instant.ofEpochMilli(wallMillis.get()),
              ThreadLocalRandom::current));
  private final Random random = new Random(1);
  private final List<MeshServer> servers = new ArrayList<>();
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final Path dir;
  private final Identity desktop;
  private final Identity operator;
  private final String mesh;
  private final PolicyStore policy;
  private final ExchangeService service;
  private final Endpoint address;
  private final OpenCode open;
  private volatile boolean frozen;

  PairingTest(@TempDir Path dir) throws IOException {
    this.dir = dir;
    desktop = key("desktop");
    operator = key("operator");
    MeshKey.create(dir.resolve("mesh.key"));
    Founding founding =
        Founding.of(
            new Roster(List.of(entry("desktop")), List.of(entry("operator"), entry("second"))),
            MeshKey.load(dir.resolve("mesh.key")));
    mesh = founding.mesh();
    MeshRules rules = new MeshRules(mesh, founding, change -> {}, wallMillis::get);
    policy =
        new InMemoryPolicyStore(
            desktop.nodeId(),
            (snapshot, proposal) -> {
              if (frozen) {
                throw new PolicyException(PolicyException.Code.NO_QUORUM, "no leader");
              }
              rules.check(snapshot, proposal);
            },
            wallMillis::get);
    commit(founding.proposal(desktop, 0, random));
    service =
        new ExchangeService(
            desktop.nodeId(),
            codes,
            policy,
            () ->
                new ExchangeService.Host(
                    "tls://10.0.0.1:8001#" + desktop.nodeId(), false, List.of()),
            (kind, subject, site, text, occurrence) -> events.add(subject + " " + text),
            runtime,
            Runnable::run);
    address = serve(desktop, service);
    open = codes.create(new PairingOffer(signedDraft().build()));
  }

  @AfterEach
  void stop() {
    servers.forEach(MeshServer::close);
    loops.close();
  }

  private Identity key(String name) throws IOException {
    return Identity.loadOrCreate(dir.resolve(name + ".key"));
  }

  private Roster.Entry entry(String name) throws IOException {
    return Roster.Entry.of(name, key(name), new TreeMap<>());
  }

  private Endpoint serve(Identity node, BindableService exchange) throws IOException {
    MeshServer server =
        MeshServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            new MeshTls(node, Enrollments.NONE),
            Enrollments.NONE,
            peer -> CompletableFuture.completedFuture(null),
            TestLinks.none(),
            new InFlightBytes(MAX_BYTES, System::nanoTime),
            List.of(PeerService.forStrangers(exchange)),
            new JoinServiceGrpc.JoinServiceImplBase() {},
            loops,
            MAX_BYTES);
    servers.add(server);
    return server.localAddress();
  }

  private Proposal sign(Identity signer, Change change) {
    return Proposals.sign(
        signer,
        Proof.By.OPERATOR,
        ProposalId.random(random),
        mesh,
        policy.snapshot().version(),
        List.of(change));
  }

  private void commit(Proposal proposal) {
    policy.propose(proposal).toCompletableFuture().join();
  }

  private CreateCodeRequest.Builder signedDraft() {
    PairingOffer.Draft draft = PairingOffer.Draft.generate(wallMillis.get());
    return CreateCodeRequest.newBuilder()
        .setTokenSecret(draft.tokenSecret())
        .setApiKey(draft.apiKey())
        .addAllProposals(
            draft.changes().stream()
                .map(change -> ByteString.copyFrom(PolicyCodec.encode(sign(operator, change))))
                .toList());
  }

  /** A machine that has done the first round. */
  private record Machine(String name, PairingClient client, PairingClient.Begun begun) {
    PairingClient.Grant finish() throws Exception {
      return client.finish(begun, name);
    }
  }

  private Machine begin(String name, PairingCode code, PairingPurpose purpose, Endpoint at)
      throws Exception {
    PairingClient client =
        new PairingClient(key(name), code, purpose, new Tunnels(Map.of(), runtime), loops);
    return new Machine(name, client, client.begin(at).get());
  }

  private Machine begin(String name, PairingPurpose purpose) throws Exception {
    return begin(name, open.code, purpose, address);
  }

  /** Returns a code with the right id and check, and another secret. */
  private PairingCode wrongCode() {
    while (true) {
      String text = open.code.id() + PairingCode.generate().text().substring(3);
      if (PairingCode.isValid(text) && !text.equals(open.code.text())) {
        return PairingCode.parse(text);
      }
    }
  }

  private State state() {
    return open.describe(codes.now()).getState();
  }

  private List<String> granted() {
    return policy.snapshot().resources().keySet().stream()
        .map(ResourceKey::kind)
        .filter(List.of("Token", ApiKey.KIND)::contains)
        .toList();
  }

  @Test
  void aJoiningMachineGetsOnlyATokenThatPinsTheNode() throws Exception {
    assertThat(granted()).isEmpty();

    PairingClient.Grant grant = begin("laptop", JOIN).finish();

    JoinToken token = grant.token();
    assertThat(granted()).containsExactly("Token");
    assertThat(policy.snapshot().resources())
        .containsKey(EnrollmentKind.TOKEN.key(new TokenKey(token.getSecret().toByteArray()).id()));
    assertThat(token.getMesh()).isEqualTo(mesh);
    assertThat(token.getSeeds(0).getAddress()).isEqualTo(address.toString());
    assertThat(token.getSeeds(0).getNode().toByteArray()).isEqualTo(desktop.nodeId().bytes());
    assertThat(grant.response().getApiKey()).isEmpty();
    assertThat(state()).isEqualTo(State.JOINED);
    assertThat(events)
        .singleElement()
        .asString()
        .contains("laptop")
        .doesNotContain(open.code.text());
  }

  @Test
  void aClientGetsOnlyAKeyAndKeepsATenantThatWasDeclaredMeanwhile() throws Exception {
    commit(
        sign(
            operator,
            Change.put(new ResourceKey("Tenant", "default"), "{\"a\":1}", Change.ABSENT)));

    PairingClient.Grant grant = begin("third", CONNECT).finish();

    KeyText key = KeyText.parse(grant.response().getApiKey()).orElseThrow();
    assertThat(granted()).containsExactly(ApiKey.KIND);
    assertThat(policy.snapshot().get(ApiKey.KIND, key.id()).orElseThrow().body())
        .contains(ApiKey.sha256(key.secret()).toString());
    assertThat(policy.snapshot().get("Tenant", "default").orElseThrow().body()).contains("a");
    assertThat(grant.entry()).hasToString("tls://" + address.host() + ":8001#" + desktop.nodeId());
    assertThat(grant.response().hasToken()).isFalse();
  }

  /** Threat model: the holder of a pairing code cannot "use it after another machine has". */
  @Test
  void aCodeWorksOnceAlthoughTwoMachinesHaveBegun() throws Exception {
    Machine first = begin("laptop", JOIN);
    Machine second = begin("third", CONNECT);

    assertThat(first.finish().token().getMesh()).isEqualTo(mesh);

    assertThatThrownBy(second::finish).hasMessageContaining("has been used");
    assertThatThrownBy(() -> begin("fourth", JOIN).finish()).hasMessageContaining("has been used");
    assertThat(granted()).containsExactly("Token");
  }

  @Test
  void oneWrongGuessEndsTheCodeAlsoForThoseThatHaveBegun() throws Exception {
    Machine wrong = begin("stranger", wrongCode(), JOIN, address);
    Machine right = begin("laptop", JOIN);

    assertThatThrownBy(wrong::finish).hasMessageContaining("the code is wrong");

    assertThatThrownBy(right::finish).hasMessageContaining("somebody tried to guess");
    assertThatThrownBy(() -> begin("stranger", JOIN).finish())
        .hasMessageContaining("tried to guess");
    assertThat(state()).isEqualTo(State.SPOILED);
    assertThat(granted()).isEmpty();
  }

  @Test
  void noSecondGuessIsTakenWhileTheFirstIsBeingTested() throws Exception {
    var _ = begin("stranger", JOIN);
    Machine other = begin("laptop", JOIN);

    assertThat(open.takeGuess(key("stranger").nodeId(), codes.now())).isPresent();

    assertThatThrownBy(other::finish).hasMessageContaining("has been used");
    assertThatThrownBy(() -> begin("stranger", JOIN).finish())
        .hasMessageContaining("has been used");
  }

  @Test
  void anAbandonedAttemptLeavesTheCodeOpen() throws Exception {
    var _ = begin("stranger", wrongCode(), JOIN, address);

    assertThat(begin("laptop", JOIN).finish().token().getMesh()).isEqualTo(mesh);
  }

  @Test
  void malformedAttemptsAreRefusedAndBounded() throws Exception {
    BeginPairingRequest empty =
        BeginPairingRequest.newBuilder().setCodeId(open.code.id()).setPurpose(JOIN).build();
    for (int i = 0; i < OpenCode.MAX_ATTEMPTS; i++) {
      assertThatThrownBy(() -> service.begin(operator.nodeId(), empty).join())
          .extracting(failure -> Status.fromThrowable(failure).getCode())
          .isEqualTo(Status.Code.INVALID_ARGUMENT);
    }

    assertThatThrownBy(() -> begin("laptop", JOIN).finish()).hasMessageContaining("has ended");
  }

  /** Threat model: the holder of a pairing code cannot "get both". */
  @Test
  void theSameMachineRepeatsAnInterruptedPairingButGetsNothingElse() throws Exception {
    JoinToken token = begin("laptop", JOIN).finish().token();
    long version = policy.snapshot().version();

    assertThat(begin("laptop", JOIN).finish().token()).isEqualTo(token);
    assertThatThrownBy(() -> begin("laptop", CONNECT).finish())
        .hasMessageContaining("has been used");
    assertThat(policy.snapshot().version()).isEqualTo(version);
  }

  @Test
  void aCodeExpiresInMidExchangeAlthoughTheWallClockIsSetBack() throws Exception {
    Machine laptop = begin("laptop", JOIN);
    wallMillis.set(0);
    nanos.addAndGet(OpenCode.LIFETIME.toNanos());

    assertThatThrownBy(laptop::finish).hasMessageContaining("has expired");
    assertThat(codes.hasLiveCode()).isFalse();
  }

  @Test
  void aWithdrawnCodeGivesNothingEvenInMidExchange() throws Exception {
    Machine laptop = begin("laptop", JOIN);
    open.withdraw();

    assertThatThrownBy(laptop::finish).hasMessageContaining("was withdrawn");
    assertThat(state()).isEqualTo(State.EXPIRED);
    assertThat(codes.hasLiveCode()).isFalse();
    assertThat(granted()).isEmpty();
  }

  @Test
  void aCodeExpiresWhileItsMachineSleepsAndNoClockRevivesIt() {
    wallMillis.addAndGet(OpenCode.LIFETIME.toMillis() - 1_000);
    assertThat(state()).isEqualTo(State.OPEN);
    wallMillis.addAndGet(1_000);
    assertThat(state()).isEqualTo(State.EXPIRED);
    wallMillis.addAndGet(-OpenCode.LIFETIME.toMillis());
    assertThat(state()).isEqualTo(State.EXPIRED);
  }

  @Test
  void askingForAnotherNodesCodeCostsNoGuess() throws Exception {
    PairingCode other = PairingCode.generate();
    while (other.id().equals(open.code.id())) {
      other = PairingCode.generate();
    }

    Machine laptop = begin("laptop", other, JOIN, address);

    assertThat(laptop.begun().knowsCode()).isFalse();
    assertThatThrownBy(laptop::finish).hasMessageContaining("has restarted");
    assertThat(state()).isEqualTo(State.OPEN);
  }

  @Test
  void aNodeThatPassesTheMessagesOnUnderItsOwnKeyIsRefused() throws Exception {
    Endpoint relay =
        serve(
            key("relay"),
            new PairingExchangeServiceGrpc.PairingExchangeServiceImplBase() {
              @Override
              public void begin(
                  BeginPairingRequest request, StreamObserver<BeginPairingResponse> out) {
                service.begin(request, out);
              }
            });

    assertThatThrownBy(() -> begin("laptop", open.code, JOIN, relay).finish())
        .hasMessageContaining("cannot prove it");
    assertThat(granted()).isEmpty();
  }

  @Test
  void theFirstRoundOfOneKeyIsRefusedFromAnother() {
    KeyExchange laptop = new KeyExchange(KeyExchange.machineId(operator.nodeId(), JOIN), open.code);
    BeginPairingRequest request =
        BeginPairingRequest.newBuilder()
            .setCodeId(open.code.id())
            .setPurpose(JOIN)
            .addAllRound1(laptop.createRound1())
            .build();

    assertThatThrownBy(() -> service.begin(desktop.nodeId(), request).join())
        .hasMessageContaining("round1");
  }

  @Test
  void aGrantWithoutTheRightConfirmationIsRefused() throws Exception {
    Endpoint liar =
        serve(
            desktop,
            new PairingExchangeServiceGrpc.PairingExchangeServiceImplBase() {
              @Override
              public void begin(
                  BeginPairingRequest request, StreamObserver<BeginPairingResponse> out) {
                service.begin(request, out);
              }

              @Override
              public void finish(
                  FinishPairingRequest request, StreamObserver<FinishPairingResponse> out) {
                UnaryResponses.send(
                    service
                        .finish(CallingPeer.KEY.get(), request)
                        .thenApply(real -> real.toBuilder().setRound3(request.getRound3()).build()),
                    out);
              }
            });
    Machine laptop = begin("laptop", open.code, JOIN, liar);

    assertThatThrownBy(laptop::finish).hasMessageContaining("cannot prove it");
    assertThatThrownBy(laptop::finish).hasMessageContaining("second guess");
  }

  @Test
  void theUserIsNotToldToGiveASecondGuessToANodeThatHangsUp() throws Exception {
    Endpoint silent =
        serve(
            desktop,
            new PairingExchangeServiceGrpc.PairingExchangeServiceImplBase() {
              @Override
              public void begin(
                  BeginPairingRequest request, StreamObserver<BeginPairingResponse> out) {
                service.begin(request, out);
              }

              @Override
              public void finish(
                  FinishPairingRequest request, StreamObserver<FinishPairingResponse> out) {
                out.onError(Status.UNAVAILABLE.asException());
              }
            });

    assertThatThrownBy(() -> begin("laptop", open.code, JOIN, silent).finish())
        .hasMessageContainingAll("broke off", "do not use this code again", "rhizome pair");
  }

  @Test
  void aMachineKeepsItsCodeWhilePolicyIsFrozen() throws Exception {
    frozen = true;
    assertThatThrownBy(() -> begin("third", CONNECT).finish())
        .hasMessageContainingAll("the code is right", "run this command again");
    frozen = false;

    assertThat(begin("third", CONNECT).finish().response().getApiKey()).startsWith(KeyText.PREFIX);
    assertThat(policy.snapshot().get("Tenant", "default")).isPresent();
  }

  @Test
  void theCodeOfARemovedOperatorGivesNothing() throws Exception {
    commit(
        sign(
            key("second"),
            Change.delete(EnrollmentKind.OPERATOR.key(operator.nodeId()), Change.ANY)));

    assertThatThrownBy(() -> begin("laptop", JOIN).finish())
        .hasMessageContaining("refuse the operator who made the code");
    assertThat(granted()).isEmpty();
  }

  @Test
  void anOfferMustMatchItsSecrets() {
    CreateCodeRequest mixed = signedDraft().setApiKey(signedDraft().getApiKey()).build();

    assertThatThrownBy(() -> new PairingOffer(mixed))
        .hasMessageContaining("proposals[2] must create");
    assertThatThrownBy(() -> new PairingOffer(signedDraft().clearProposals().build()))
        .hasMessageContaining("but got 0");
  }

  @Test
  void aNodeKeepsOnlyItsNewestCodes() {
    for (int i = 0; i < PairingCodes.MAX_CODES; i++) {
      var _ = codes.create(open.offer);
    }

    assertThat(codes.find(open.code.id()).filter(open::equals)).isEmpty();
  }
}
