// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.rhizome.mesh.v1.AcquaintanceServiceGrpc;
import io.rhizome.mesh.v1.BundlePeerServiceGrpc;
import io.rhizome.mesh.v1.ForwardServiceGrpc;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.mesh.v1.PolicyFeedServiceGrpc;
import io.rhizome.mesh.v1.RaftServiceGrpc;
import io.rhizome.mesh.v1.RevocationServiceGrpc;
import io.rhizome.mesh.v1.SightingServiceGrpc;
import io.rhizome.mesh.v1.TermPeerServiceGrpc;
import io.rhizome.mesh.v1.UpgradePeerServiceGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests who may join, and the replacement of a node's key, in a mesh of real processes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class EnrollmentIT {
  private static final int FIRST = 3;
  private static final int PLANNED = 4;
  private static final Status.Code DENIED = Status.Code.PERMISSION_DENIED;
  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          ForwardServiceGrpc.getServiceDescriptor(),
          ModelServiceGrpc.getServiceDescriptor(),
          SightingServiceGrpc.getServiceDescriptor(),
          PolicyFeedServiceGrpc.getServiceDescriptor(),
          RaftServiceGrpc.getServiceDescriptor(),
          AcquaintanceServiceGrpc.getServiceDescriptor(),
          RevocationServiceGrpc.getServiceDescriptor(),
          BundlePeerServiceGrpc.getServiceDescriptor(),
          TermPeerServiceGrpc.getServiceDescriptor(),
          UpgradePeerServiceGrpc.getServiceDescriptor(),
          JoinServiceGrpc.getServiceDescriptor());
  private static final List<String> DOOR =
      List.of(
          JoinServiceGrpc.getChallengeMethod().getFullMethodName(),
          JoinServiceGrpc.getJoinMethod().getFullMethodName());
  private static final String TOKEN = "rzt1.";
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private Checkout checkout;
  private LocalMesh mesh;

  @BeforeAll
  void found() throws IOException, InterruptedException {
    checkout = Checkout.find();
    mesh = LocalMesh.create(checkout, FIRST, List.of(), PortPlan.free(PLANNED, new Random()));
    mesh.useQuickJit();
    mesh.startAll();
    mesh.awaitMembers();
    mesh.pushDigits(2);
    await().until(() -> json(2, "policy", "status").get("voters").size() == FIRST);
  }

  @AfterAll
  void stop() {
    mesh.close();
  }

  /** Polls slowly, because most conditions run the CLI. */
  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(400));
  }

  private JsonNode json(int asked, String... words) throws IOException, InterruptedException {
    List<String> all = new ArrayList<>(List.of(words));
    all.add("--json");
    return mesh.ask(asked, all.toArray(String[]::new)).orThrow().json();
  }

  private Command infer(int asked) throws IOException, InterruptedException {
    return mesh.ask(asked, "infer", Digits.MODEL, "--input", checkout.seven().toString());
  }

  private void awaitServed(int asked) {
    await().until(() -> infer(asked).exit() == 0);
  }

  private List<String> names(int asked) throws IOException, InterruptedException {
    List<String> names = new ArrayList<>();
    for (JsonNode node : json(asked, "node", "ls").get("nodes")) {
      if (List.of("ALIVE", "SUSPECT").contains(node.get("status").asText())) {
        names.add(node.path("labels").path("name").asText());
      }
    }
    return names;
  }

  private int joined(String token) throws IOException, InterruptedException {
    mesh.join(token).awaitReady(LIMIT);
    return mesh.nodes().size();
  }

  @Test
  void aNodeJoinsAtAnotherAddressOfASeedAndKeepsThat() throws IOException, InterruptedException {
    JoinToken genuine =
        JoinToken.parseFrom(Base64.getUrlDecoder().decode(mesh.token(2).substring(TOKEN.length())));
    String working = genuine.getSeeds(0).getAddress();
    JoinToken moved =
        genuine.toBuilder()
            .clearSeeds()
            .addSeeds(
                genuine.getSeeds(0).toBuilder()
                    .setAddress(working.replace("127.0.0.1", "127.0.0.2"))
                    .addOtherHosts("127.0.0.1"))
            .build();
    Path dir = mesh.directory().resolve("travelling");

    mesh.rhizome(
            "join",
            TOKEN + Base64.getUrlEncoder().encodeToString(moved.toByteArray()),
            dir.toString())
        .orThrow();

    assertThat(dir.resolve("rhizome.yaml")).content().contains(working);
  }

  @Test
  void aSeedImpostorLearnsNothing() throws IOException, InterruptedException {
    JsonNode created = mesh.operate(2, "token", "create", "--uses", "1", "--json").json();
    String token = created.get("token").asText();
    JoinToken genuine =
        JoinToken.parseFrom(Base64.getUrlDecoder().decode(token.substring(TOKEN.length())));
    int seeds = genuine.getSeedsCount();
    assertThat(seeds).isGreaterThanOrEqualTo(FIRST);
    JoinToken.Builder diverted = genuine.toBuilder();
    for (int k = 0; k < seeds; k++) {
      diverted.getSeedsBuilder(k).setAddress(genuine.getSeeds((k + 1) % seeds).getAddress());
    }
    // A node's copy of the policy may lag behind an acknowledged write.
    JsonNode before =
        await()
            .until(
                () -> mesh.operate(2, "token", "list", "--json").json(),
                tokens -> tokens.findValues("id").contains(created.get("id")));
    String text = TOKEN + Base64.getUrlEncoder().encodeToString(diverted.build().toByteArray());

    Command join = mesh.rhizome("join", text, mesh.directory().resolve("diverted").toString());

    assertThat(join.exit()).isEqualTo(1);
    assertThat(join.err()).contains("none of the token's seeds lets this node in", "expected node");
    assertThat(mesh.operate(2, "token", "list", "--json").json())
        .as("no use is gone")
        .isEqualTo(before);
  }

  @Test
  void refusesToStartWithTheEnrollmentsOfAnotherMesh() throws IOException, InterruptedException {
    Path other = mesh.directory().resolve("other");
    mesh.command("mesh", "init", "--nodes", "1", other.toString()).orThrow();
    Path policy = Files.createDirectories(other.resolve("node-1/policy"));
    Files.copy(mesh.node(2).directory().resolve("policy/admissions"), policy.resolve("admissions"));

    Command up = mesh.rhizome("up", other.resolve("node-1").toString());

    assertThat(up.exit()).isEqualTo(1);
    assertThat(up.err()).contains("is not enrolled in this mesh");
  }

  /** Threat model: anyone who reaches the mesh port cannot "call anything else". */
  @Test
  void anUnenrolledKeyMayOnlyCallTheJoinService() throws IOException, InterruptedException {
    Path strange = mesh.directory().resolve("strange");
    mesh.command("mesh", "init", "--nodes", "1", strange.toString()).orThrow();
    KeyFile stranger = KeyFile.read(strange.resolve("node-1/identity/node.key"));
    KeyFile node = mesh.node(2).key();
    String address = json(2, "status").get("mesh_address").asText();
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(address)
            .sslContext(PinnedTls.client(node.id(), stranger))
            .disableRetry()
            .build();
    try {
      int refused = 0;
      for (ServiceDescriptor service : SERVICES) {
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
          if (!DOOR.contains(method.getFullMethodName())) {
            assertThat(answer(channel, method)).as(method.getFullMethodName()).isEqualTo(DENIED);
            refused++;
          }
        }
      }
      assertThat(refused).isEqualTo(24);
    } finally {
      channel.shutdownNow();
    }
  }

  /** Calls any method with an empty message and returns the status code. */
  private static Status.Code answer(ManagedChannel channel, MethodDescriptor<?, ?> method) {
    MethodDescriptor<byte[], byte[]> raw =
        MethodDescriptor.<byte[], byte[]>newBuilder()
            .setFullMethodName(method.getFullMethodName())
            .setType(method.getType())
            .setRequestMarshaller(new Raw())
            .setResponseMarshaller(new Raw())
            .build();
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS);
    try {
      Iterator<byte[]> answers =
          ClientCalls.blockingServerStreamingCall(channel, raw, options, new byte[0]);
      var _ = answers.hasNext();
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  private static final class Raw implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] message) {
      return new ByteArrayInputStream(message);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        return stream.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Test
  void rejectsAJoinWithARegionThatTheTokenDoesNotAllow() throws IOException, InterruptedException {
    String token = mesh.token(2, "--label", "region=eu");
    Command refused =
        mesh.rhizome(
            "join", token, mesh.directory().resolve("liar").toString(), "--label", "region=us");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.err()).contains("does not allow region=us, but eu");
  }

  @Test
  void aNodeReplacesItsKey() throws IOException, InterruptedException {
    int i = joined(mesh.token(2));
    awaitServed(i);
    String before = id(i);
    Path directory = mesh.node(i).directory();
    mesh.node(i).terminate();
    mesh.node(i).awaitExit(LIMIT);

    mesh.rhizome("node", "replace-key", directory.toString(), "--node", mesh.node(2).address())
        .orThrow();
    mesh.restart(i);

    awaitServed(i);
    assertThat(id(i)).isNotEqualTo(before);
    await().until(() -> names(2).contains(mesh.node(i).name()));
  }

  private String id(int asked) throws IOException, InterruptedException {
    return json(asked, "status").get("node_id").asText();
  }
}
