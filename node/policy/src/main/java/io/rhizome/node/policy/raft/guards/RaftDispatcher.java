// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.rhizome.node.policy.raft.guards.RaftInterceptor.Inbound;
import io.rhizome.node.policy.raft.guards.RaftInterceptor.Next;
import io.rhizome.node.policy.raft.guards.RaftInterceptor.Outbound;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes Raft RPCs through a chain of {@link RaftInterceptor}s. The interceptor installed first is
 * nearest to the wire: it sees inbound requests first and outbound requests last. Install all
 * interceptors before the first request. Thread-safe.
 *
 * <p>{@link RaftServerProtocol} has three methods per RPC, such as {@code append}, {@code
 * registerAppendHandler} and {@code unregisterAppendHandler}. A dynamic proxy implements them all.
 * The name of the first is the RPC's subject on the wire.
 */
public final class RaftDispatcher {
  private final Sender sender;
  private final Map<String, Chain> chains = new TreeMap<>();

  /** Sends a request that has passed all interceptors. Does not block. */
  public interface Sender {
    CompletableFuture<Object> send(MemberId to, String subject, Object request);
  }

  public RaftDispatcher(Sender sender) {
    this.sender = sender;
    for (Method method : RaftServerProtocol.class.getMethods()) {
      if (method.getReturnType() == CompletableFuture.class) {
        chains.put(method.getName(), new Chain(method.getName(), method.getParameterTypes()[1]));
      }
    }
  }

  @SuppressWarnings("unchecked")
  public // The RPC determines both types.
  <Q, R> void onSend(RaftRpc<Q, R> rpc, Outbound<Q, R> interceptor) {
    chain(rpc.subject()).outbound.add(0, (Outbound<Object, Object>) interceptor);
  }

  @SuppressWarnings("unchecked")
  public // The RPC determines both types.
  <Q, R> void onReceive(RaftRpc<Q, R> rpc, Inbound<Q, R> interceptor) {
    chain(rpc.subject()).inbound.add((Inbound<Object, Object>) interceptor);
  }

  /** Returns an entry into the inbound chain that skips the interceptors installed so far. */
  @SuppressWarnings("unchecked") // The RPC determines both types.
  <Q, R> Next<Q, R> remainingChain(RaftRpc<Q, R> rpc) {
    Chain chain = chain(rpc.subject());
    int position = chain.inbound.size();
    return request -> (CompletableFuture<R>) chain.receive(position, request);
  }

  /**
   * Passes an authorized request to Atomix.
   *
   * @throws ClassCastException if the request does not match the subject
   */
  public CompletableFuture<Object> receive(String subject, Object request) {
    return chain(subject).receive(0, request);
  }

  /** Returns the interface through which Atomix sends requests and registers its handlers. */
  public RaftServerProtocol protocol() {
    return (RaftServerProtocol)
        Proxy.newProxyInstance(
            RaftServerProtocol.class.getClassLoader(),
            new Class<?>[] {RaftServerProtocol.class},
            this::invoke);
  }

  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  private @Nullable Object invoke(Object proxy, Method method, Object[] arguments) {
    String name = method.getName();
    if (name.endsWith("Handler")) {
      setHandler(name, name.startsWith("register") ? arguments[0] : null);
      return null;
    }
    return switch (name) {
      case "equals" -> proxy == arguments[0];
      case "hashCode" -> System.identityHashCode(proxy);
      case "toString" -> "RaftDispatcher";
      // Only the Atomix client, which is not used, needs session events and heartbeats.
      case "publish", "registerResetListener", "unregisterResetListener" -> null;
      case "heartbeat" ->
          CompletableFuture.failedFuture(new ConnectException("there are no clients"));
      default -> chain(name).send(0, (MemberId) arguments[0], arguments[1]);
    };
  }

  @SuppressWarnings("unchecked") // The chain checks the type of each request.
  private void setHandler(String methodName, @Nullable Object handler) {
    String rpc = methodName.replaceAll("^(un)?register|Handler$", "");
    Chain chain = chain(Character.toLowerCase(rpc.charAt(0)) + rpc.substring(1));
    chain.handler = (Function<Object, CompletableFuture<Object>>) handler;
  }

  private Chain chain(String subject) {
    return Objects.requireNonNull(chains.get(subject), () -> "unknown Raft RPC " + subject);
  }

  /** The interceptors of one RPC, in calling order, and its Atomix handler. */
  private final class Chain {
    private final String subject;
    private final Class<?> requestType;
    private final List<Outbound<Object, Object>> outbound = new CopyOnWriteArrayList<>();
    private final List<Inbound<Object, Object>> inbound = new CopyOnWriteArrayList<>();
    private volatile @Nullable Function<Object, CompletableFuture<Object>> handler;

    Chain(String subject, Class<?> requestType) {
      this.subject = subject;
      this.requestType = requestType;
    }

    CompletableFuture<Object> send(int position, MemberId to, Object request) {
      return position == outbound.size()
          ? sender.send(to, subject, request)
          : outbound.get(position).send(to, request, passed -> send(position + 1, to, passed));
    }

    CompletableFuture<Object> receive(int position, Object request) {
      var registered = handler;
      return registered == null
          ? CompletableFuture.failedFuture(new ConnectException("no voter yet: " + subject))
          : receive(position, requestType.cast(request), registered::apply);
    }

    private CompletableFuture<Object> receive(
        int position, Object request, Next<Object, Object> last) {
      return position == inbound.size()
          ? last.apply(request)
          : inbound.get(position).receive(request, passed -> receive(position + 1, passed, last));
    }
  }
}
