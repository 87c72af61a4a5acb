// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.view;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.RouterPayload;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the payloads that routers attach to load reports. A router's exception is logged and
 * never fails the request. Thread-safe.
 */
public final class RouterPayloads {
  private static final Logger log = LoggerFactory.getLogger(RouterPayloads.class);

  private final NodeId self;
  private final Routing routing;
  private final Peers peers;
  private final LongSupplier clock;
  private final AtomicBoolean logged = new AtomicBoolean();

  public RouterPayloads(NodeId self, Routing routing, Peers peers, LongSupplier clock) {
    this.self = self;
    this.routing = routing;
    this.peers = peers;
    this.clock = clock;
  }

  /** Returns the first payload that a router of this name has for the model, or null. */
  public HopReport.@Nullable Payload of(String router, String model) {
    if (router.isEmpty()) {
      return null;
    }
    for (Router candidate : routing.routers()) {
      HopReport.Payload payload =
          candidate.name().equals(router) ? payloadOf(candidate, model) : null;
      if (payload != null) {
        return payload;
      }
    }
    return null;
  }

  /** Returns a router's payload for the model, or null if it has none. */
  public HopReport.@Nullable Payload payloadOf(Router router, String model) {
    try {
      RouterPayload payload = RouterPayload.of(router, clock.getAsLong(), model, self);
      return payload == null
          ? null
          : new HopReport.Payload(payload.router(), ByteString.copyFrom(payload.bytes()));
    } catch (RuntimeException e) {
      logOnce(router.name(), "failed to create its payload", e);
      return null;
    }
  }

  public static RouterPayload read(HopReport.Payload payload) {
    return new RouterPayload(payload.router(), payload.bytes().toByteArray());
  }

  /** Delivers a peer's payload to the local routers. */
  public void onPayload(NodeId peer, String model, RouterPayload payload) {
    try {
      peers.onPayload(clock.getAsLong(), peer, model, payload);
    } catch (RuntimeException e) {
      logOnce(payload.router(), "failed on a payload from " + peer.shortName(), e);
    }
  }

  /** Logs only the first failure, because it would repeat with every request. */
  private void logOnce(String router, String what, RuntimeException defect) {
    if (logged.compareAndSet(false, true)) {
      log.error("router {} {}; further payload errors are not logged", router, what, defect);
    }
  }
}
