// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.grpc.MethodDescriptor;
import io.rhizome.mesh.v1.AcquaintanceServiceGrpc;
import io.rhizome.mesh.v1.AlertPeerServiceGrpc;
import io.rhizome.mesh.v1.DecisionServiceGrpc;
import io.rhizome.mesh.v1.DirectoryServiceGrpc;
import io.rhizome.mesh.v1.DriftPeerServiceGrpc;
import io.rhizome.mesh.v1.ForwardServiceGrpc;
import io.rhizome.mesh.v1.GossipServiceGrpc;
import io.rhizome.mesh.v1.IntroductionServiceGrpc;
import io.rhizome.mesh.v1.JobExchangeGrpc;
import io.rhizome.mesh.v1.JobQuoteServiceGrpc;
import io.rhizome.mesh.v1.LinkProbeServiceGrpc;
import io.rhizome.mesh.v1.LinkUsageServiceGrpc;
import io.rhizome.mesh.v1.PlacementPeerServiceGrpc;
import io.rhizome.mesh.v1.PolicyFeedServiceGrpc;
import io.rhizome.mesh.v1.RaftServiceGrpc;
import io.rhizome.mesh.v1.RevocationServiceGrpc;
import io.rhizome.mesh.v1.RolloutPeerServiceGrpc;
import io.rhizome.mesh.v1.RollupServiceGrpc;
import io.rhizome.mesh.v1.SightingServiceGrpc;
import io.rhizome.mesh.v1.UpgradePeerServiceGrpc;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes on one link that no client asked for, by kind and in both directions. They are
 * estimates of IP bytes: each message counts with its usual headers and acknowledgement.
 * Thread-safe.
 */
public final class BackgroundTraffic {
  /** The headers of IPv4 and UDP. */
  private static final int DATAGRAM_BYTES = 28;

  /** The headers of IPv4 and TCP, which an acknowledgement also has. */
  private static final int SEGMENT_BYTES = 52;

  /** The headers of gRPC, HTTP/2 and TLS. */
  private static final int FRAMING_BYTES = 36;

  /** The handshakes of TCP, TLS with both certificates and HTTP/2, and the end of a connection. */
  private static final int CONNECTION_BYTES = 3_500;

  private static final int MAX_SEGMENT_BYTES = 1_448;

  private static final Map<String, Kind> KINDS = new HashMap<>();

  static {
    for (Kind kind : Kind.values()) {
      kind.calls.forEach(name -> KINDS.put(name, kind));
    }
  }

  private final Map<Kind, LongAdder> bytes = new ConcurrentHashMap<>();

  /** A kind of background traffic, with the services or methods that belong to it. */
  @SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
  public enum Kind {
    GOSSIP(
        GossipServiceGrpc.SERVICE_NAME,
        SightingServiceGrpc.SERVICE_NAME,
        DirectoryServiceGrpc.SERVICE_NAME,
        IntroductionServiceGrpc.SERVICE_NAME),
    POLICY(
        PolicyFeedServiceGrpc.SERVICE_NAME,
        AcquaintanceServiceGrpc.SERVICE_NAME,
        RevocationServiceGrpc.SERVICE_NAME),
    VOTES(RaftServiceGrpc.SERVICE_NAME),
    PLACEMENT(PlacementPeerServiceGrpc.SERVICE_NAME, DecisionServiceGrpc.SERVICE_NAME),
    ROLLOUTS(RolloutPeerServiceGrpc.SERVICE_NAME, UpgradePeerServiceGrpc.SERVICE_NAME),
    LINKS(LinkUsageServiceGrpc.SERVICE_NAME, LinkProbeServiceGrpc.SERVICE_NAME),
    JOBS(
        JobExchangeGrpc.getGetProgressMethod().getFullMethodName(),
        JobQuoteServiceGrpc.SERVICE_NAME),
    LOAD(ForwardServiceGrpc.getGetLoadMethod().getFullMethodName()),
    OVERVIEW(RollupServiceGrpc.getGetLiveMethod().getFullMethodName()),
    REPORTS(
        RollupServiceGrpc.SERVICE_NAME,
        DriftPeerServiceGrpc.SERVICE_NAME,
        AlertPeerServiceGrpc.SERVICE_NAME),
    KEEPALIVE,
    CONNECTIONS;

    private final List<String> calls;

    Kind(String... calls) {
      this.calls = List.of(calls);
    }

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the kind of a method's calls; null if they are no background traffic. */
    public static @Nullable Kind of(MethodDescriptor<?, ?> method) {
      Kind kind = KINDS.get(method.getFullMethodName());
      return kind == null ? KINDS.get(method.getServiceName()) : kind;
    }
  }

  public void onDatagram(int payloadBytes) {
    add(Kind.GOSSIP, payloadBytes + DATAGRAM_BYTES);
  }

  public void onMessage(Kind kind, int messageBytes) {
    int segments = 1 + messageBytes / MAX_SEGMENT_BYTES;
    add(kind, messageBytes + FRAMING_BYTES + 2 * segments * SEGMENT_BYTES);
  }

  /** Counts a ping or its answer. The pair has one acknowledgement. */
  public void onPing(int recordBytes) {
    add(Kind.KEEPALIVE, recordBytes + SEGMENT_BYTES + SEGMENT_BYTES / 2);
  }

  /** Counts the opening and closing of a connection. */
  public void onConnection() {
    add(Kind.CONNECTIONS, CONNECTION_BYTES);
  }

  /** The bytes of calls, without those that only keep or measure the link. */
  public long callBytes() {
    Map<Kind, Long> calls = totals();
    calls.keySet().removeAll(EnumSet.of(Kind.GOSSIP, Kind.LINKS, Kind.KEEPALIVE, Kind.CONNECTIONS));
    return calls.values().stream().mapToLong(sum -> sum).sum();
  }

  private void add(Kind kind, int added) {
    bytes.computeIfAbsent(kind, first -> new LongAdder()).add(added);
  }

  /** The bytes of each kind since the node started. */
  public Map<Kind, Long> totals() {
    Map<Kind, Long> totals = new EnumMap<>(Kind.class);
    bytes.forEach((kind, sum) -> totals.put(kind, sum.sum()));
    return totals;
  }
}
