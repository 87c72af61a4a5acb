// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinChallengeRequest;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.mesh.v1.JoinStatement;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.ConnectionTimeouts;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.JoinText;
import io.rhizome.node.policy.enrollment.TokenKey;
import io.rhizome.node.policy.origins.EnrollmentExchange;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.protocol.previous.PreviousMessages;
import java.io.IOException;
import java.net.NoRouteToHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Requests this node's enrollment to a mesh. Blocks; not thread-safe.
 *
 * <p>Nothing is known of the link yet. So the time-outs are those of a thin link, and each round
 * allows for a longer round trip: 0, 1, 3 and 7 s.
 */
public final class JoinClient {
  private static final int ROUNDS = 4;
  private static final Backoff PAUSE_MILLIS = new Backoff(500, 2_000);
  private static final Duration CHALLENGE_TIME = Duration.ofSeconds(5);

  /**
   * The upper bound for a seed that shows signs of life. Enough for the enrollments of the largest
   * mesh at 64 kbit/s.
   */
  private static final long JOIN_MINUTES = 15;

  private static final int MAX_MESSAGE_BYTES = PolicyLimits.MAX_IMAGE_BYTES;

  private final Identity self;
  private final MeshTls tls;
  private final JoinToken token;
  private final Tunnels tunnels;
  private final NodeRuntime runtime;

  /** The answer of the seed that enrolled the node. */
  public record Joined(Endpoint seed, JoinResponse response) {}

  /** A rejection that every seed would repeat. */
  public static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    public RefusedException(String message, Throwable cause) {
      super(message, cause);
    }

    public boolean isNameTaken() {
      return getCause() instanceof StatusRuntimeException refusal
          && Reasons.of(refusal).contains(Reason.NAME_TAKEN);
    }
  }

  public JoinClient(Identity self, JoinToken token, Tunnels tunnels, NodeRuntime runtime) {
    this.tunnels = tunnels;
    this.self = self;
    this.runtime = runtime;
    this.tls = new MeshTls(self, Enrollments.NONE);
    this.token = token;
  }

  /**
   * Tries the token's seeds in order, for a few rounds. The addresses of each seed race.
   *
   * @param labels the policy-relevant labels, which the token must allow
   * @param progress receives a line for each attempt and each failure
   * @throws IOException with each seed's error, or the reason for a final rejection
   */
  public Joined join(String name, Map<String, String> labels, Consumer<String> progress)
      throws IOException {
    List<String> answers = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      answers.clear();
      if (round > 0) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS.after(round - 1)));
      }
      for (JoinSeed seed : token.getSeedsList()) {
        progress.accept(
            "asking "
                + JoinText.addresses(seed).stream()
                    .map(Endpoint::toString)
                    .collect(Collectors.joining(" or ")));
        try {
          return ask(seed, name, labels, Duration.ofSeconds((1L << round) - 1));
        } catch (StatusRuntimeException e) {
          String why = reason(e);
          if (isFinal(e)) {
            throw new RefusedException(seed.getAddress() + " refuses: " + why, e);
          }
          progress.accept(seed.getAddress() + ": " + why);
          answers.add(seed.getAddress() + ": " + why);
        }
      }
    }
    throw new IOException(
        "none of the token's seeds lets this node in: "
            + answers
            + "; this machine must reach the mesh port of one of them, directly or through the proxy that HTTPS_PROXY names"
            + "; if it reaches only another node, run `rhizome token create` against that one"
            + tunnels
                .failure()
                .filter(why -> !answers.toString().contains(why))
                .map(why -> "; " + why)
                .orElse(""));
  }

  /** Returns whether every other seed would reject the request too. */
  private static boolean isFinal(StatusRuntimeException refusal) {
    return switch (refusal.getStatus().getCode()) {
      case PERMISSION_DENIED, INVALID_ARGUMENT ->
          !Reasons.of(refusal).contains(Reason.UNKNOWN_TOKEN);
      default -> false;
    };
  }

  static String reason(StatusRuntimeException e) {
    if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "no answer in time";
    }
    Throwable cause = e.getStatus().getCause();
    while (cause != null && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause == null) {
      return String.valueOf(e.getStatus().getDescription());
    }
    // Netty gives these failures no message, and gRPC calls them all "io exception".
    if (cause instanceof NoRouteToHostException) {
      return "this machine has no route to that address";
    }
    return cause.getMessage() == null
        ? "the connection failed (" + cause.getClass().getSimpleName() + ")"
        : cause.getMessage();
  }

  /** Treats a seed that answers with false members like one that fails. */
  private void requireSigned(JoinResponse response) {
    try {
      EnrollmentExchange.checkAtJoin(token, response);
    } catch (PolicyException e) {
      throw Status.DATA_LOSS
          .withDescription(
              "it cannot prove the mesh's members; upgrade it, or revoke it if it was tampered with: "
                  + e.getMessage())
          .asRuntimeException();
    }
  }

  private Joined ask(JoinSeed seed, String name, Map<String, String> labels, Duration roundTrip)
      throws IOException {
    List<Endpoint> addresses = JoinText.addresses(seed);
    SslContext pinned = tls.client(NodeId.of(seed.getNode().toByteArray()));
    EventLoops loops = runtime.eventLoops(1);
    List<ManagedChannel> channels = new ArrayList<>();
    try {
      for (Endpoint address : addresses) {
        channels.add(
            ConnectionTimeouts.unmeasuredChannel(address, tunnels, loops, roundTrip)
                .sslContext(pinned)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .build());
      }
      int winner = AddressRace.run(channels, loops.current());
      ManagedChannel channel = channels.get(winner);
      ByteString nonce =
          ClientCalls.blockingUnaryCall(
                  channel,
                  JoinServiceGrpc.getChallengeMethod(),
                  PeerCalls.within(CHALLENGE_TIME),
                  JoinChallengeRequest.getDefaultInstance())
              .getNonce();
      byte[] statement =
          JoinStatement.newBuilder()
              .setMesh(token.getMesh())
              .setNode(ByteString.copyFrom(self.nodeId().bytes()))
              .setSeed(seed.getNode())
              .setNonce(nonce)
              .setName(name)
              .putAllLabels(labels)
              .build()
              .toByteArray();
      TokenKey key = new TokenKey(token.getSecret().toByteArray());
      JoinResponse response =
          JoinServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(JOIN_MINUTES, TimeUnit.MINUTES)
              .join(
                  PreviousMessages.joinRequest()
                      .setStatement(ByteString.copyFrom(statement))
                      .setSignature(ByteString.copyFrom(key.sign(statement)))
                      .setTokenId(key.id())
                      .setReadsFinalFormats(true)
                      .build());
      requireSigned(response);
      return new Joined(addresses.get(winner), response);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      loops.close();
    }
  }
}
