// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.keys.ProofFormat;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.CommandRelayServiceGrpc;
import io.rhizome.v1.PushModelRequest;
import io.rhizome.v1.RelayCommandRequest;
import io.rhizome.v1.RelayCommandResponse;
import io.rhizome.v1.RelayedCall;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes an operator's calls to other nodes through the mesh, because a client may not reach their
 * public ports. Takes a message from one side only when the other can accept it. Does not block.
 */
public final class CommandRelay extends CommandRelayServiceGrpc.CommandRelayServiceImplBase {
  /** The permissions of this service's methods. The target decides on the call within. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, CommandRelayServiceGrpc.getRelayCommandMethod())
          .largeRequests(
              ApiServer.SIGNED_MANIFEST_BYTES, CommandRelayServiceGrpc.getRelayCommandMethod());

  private static final MethodDescriptor.Marshaller<byte[]> ENCODED =
      RawMessages.MODEL_INFER.getRequestMarshaller();

  private final RelayedCommands commands;
  private final AdminChannels channels;
  private final Function<String, RelayRule> relayRules;

  /**
   * Creates the service.
   *
   * @param relayRules returns the rule for the relays that a model's files may pass through
   */
  public CommandRelay(
      RelayedCommands commands, AdminChannels channels, Function<String, RelayRule> relayRules) {
    this.relayRules = relayRules;
    this.commands = commands;
    this.channels = channels;
  }

  @Override
  public StreamObserver<RelayCommandRequest> relayCommand(
      StreamObserver<RelayCommandResponse> observer) {
    return new Command((ServerCallStreamObserver<RelayCommandResponse>) observer);
  }

  private ClientCall<byte[], byte[]> newCall(RelayedCall named, RelayRule rule) {
    if (named.getNodeId().size() != NodeId.BYTES) {
      throw invalid(
          "call.node_id has %d bytes, not %d".formatted(named.getNodeId().size(), NodeId.BYTES));
    }
    MethodDescriptor<?, ?> method =
        commands
            .find(named.getMethod())
            .orElseThrow(() ->
                Status.UNIMPLEMENTED
                    .withDescription(
                        "call.method '%s' is not relayed; connect to that node itself"
                            .formatted(named.getMethod()))
                    .asRuntimeException());
    Lane lane = method.getType().clientSendsOneMessage() ? Lane.CONTROL : Lane.BULK;
    // The call inherits the deadline and the cancellation of the client's.
    return channels
        .to(NodeId.of(named.getNodeId().toByteArray()), lane)
        .newCall(
            method.toBuilder(ENCODED, ENCODED).build(),
            CallOptions.DEFAULT.withOption(MeshChannels.RELAY_RULE, rule));
  }

  private static boolean isPush(RelayedCall named) {
    return named.getMethod().equals(AdminServiceGrpc.getPushModelMethod().getFullMethodName());
  }

  /** Returns the rule for the model that the first message of a push names. */
  private RelayRule ruleOfPush(ByteString first) {
    try {
      PushModelRequest request = PushModelRequest.parseFrom(first);
      if (!request.hasManifest()) {
        throw invalid("the first message of a push is its manifest");
      }
      return relayRules.apply(
          ManifestJson.parse(request.getManifest().getManifest().toByteArray()).name());
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw invalid("the entry node cannot read the manifest: " + e.getMessage());
    }
  }

  private static Metadata proof(RelayedCall named) {
    Metadata headers = new Metadata();
    if (!named.getOperator().isEmpty()) {
      headers.put(ProofFormat.OPERATOR, named.getOperator().toByteArray());
      headers.put(ProofFormat.NONCE, named.getNonce().toByteArray());
      headers.put(ProofFormat.SIGNATURE, named.getSignature().toByteArray());
    }
    return headers;
  }

  private static StatusRuntimeException invalid(String why) {
    return Status.INVALID_ARGUMENT.withDescription(why).asRuntimeException();
  }

  /**
   * One relayed call. The events of both sides may arrive on different threads, or within a call to
   * the other side, so they run in turn in {@link #events}.
   */
  private final class Command extends ClientCall.Listener<byte[]>
      implements StreamObserver<RelayCommandRequest> {
    private final ServerCallStreamObserver<RelayCommandResponse> client;
    private final SerialContext events =
        new SerialContext(failure -> end(Status.fromThrowable(failure)));
    private @Nullable RelayedCall named;
    private @Nullable ClientCall<byte[], byte[]> target;
    private boolean awaitsRequest = true;
    private boolean awaitsResponse;
    private boolean ended;

    Command(ServerCallStreamObserver<RelayCommandResponse> client) {
      this.client = client;
      client.disableAutoRequest();
      client.setOnReadyHandler(this::onReady);
      client.setOnCancelHandler(() -> handle(() -> end(Status.CANCELLED)));
      client.request(1);
    }

    /** Runs an event, then asks each side for a message if the other can accept one. */
    private void handle(Runnable event) {
      Context context = Context.current();
      events.execute(() -> {
        if (!ended) {
          context.run(event);
        }
        ClientCall<byte[], byte[]> call = target;
        if (ended || call == null) {
          return;
        }
        if (!awaitsRequest && call.isReady()) {
          awaitsRequest = true;
          client.request(1);
        }
        if (!awaitsResponse && client.isReady()) {
          awaitsResponse = true;
          call.request(1);
        }
      });
    }

    @Override
    public void onNext(RelayCommandRequest message) {
      handle(() -> pass(message));
    }

    private void pass(RelayCommandRequest message) {
      if (message.hasCall() != (named == null)) {
        throw invalid("the first message, and no other, must name the call");
      }
      if (named == null) {
        named = message.getCall();
        // A push starts with its first request, because its path depends on the model.
        if (!isPush(named)) {
          target = start(named, RelayRule.ANY);
        }
        // A unary call may never become ready, so its only request does not wait for that.
        client.request(1);
        return;
      }
      if (target == null) {
        target = start(named, ruleOfPush(message.getRequest()));
      }
      awaitsRequest = false;
      target.sendMessage(message.getRequest().toByteArray());
    }

    private ClientCall<byte[], byte[]> start(RelayedCall call, RelayRule rule) {
      ClientCall<byte[], byte[]> started = newCall(call, rule);
      started.start(this, proof(call));
      return started;
    }

    @Override
    public void onCompleted() {
      handle(() -> {
        if (target == null) {
          throw invalid(
              named == null
                  ? "the stream ended before it named a call"
                  : "a push without a manifest");
        }
        target.halfClose();
      });
    }

    @Override
    public void onError(Throwable error) {
      handle(() -> end(Status.CANCELLED));
    }

    @Override
    public void onReady() {
      handle(() -> {});
    }

    @Override
    public void onMessage(byte[] response) {
      handle(() -> {
        awaitsResponse = false;
        client.onNext(
            RelayCommandResponse.newBuilder()
                .setResponse(UnsafeByteOperations.unsafeWrap(response))
                .build());
      });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      boolean broken = status.getCode() == Status.Code.UNAVAILABLE && status.getCause() != null;
      Status told =
          broken ? status.withDescription("the entry node cannot reach it in the mesh") : status;
      handle(() -> end(told));
    }

    private void end(Status status) {
      if (ended) {
        return;
      }
      ended = true;
      if (status.isOk()) {
        client.onCompleted();
        return;
      }
      if (target != null) {
        target.cancel("the relayed call has ended", null);
      }
      client.onError(status.asRuntimeException());
    }
  }
}
