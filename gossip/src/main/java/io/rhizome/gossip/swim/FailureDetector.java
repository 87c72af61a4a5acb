// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.gossip.coordinate.Vivaldi;
import io.rhizome.gossip.swim.members.LinkDelay;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.Probe;
import io.rhizome.gossip.swim.members.RemoteSite;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.SuspectMessage;
import io.rhizome.gossip.swim.spread.PacketPacker;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.Predicate;

/**
 * SWIM's failure detector with the Lifeguard extensions. Sends and answers direct and indirect
 * probes, and suspects members that do not respond. {@link ProbeSchedule} times the probes, and
 * {@link MemberTable} applies the results. {@link Bridges} and {@link SiteWatch} choose the few
 * probes that cross metered links.
 */
final class FailureDetector {

  /** The expected number of members that immediately probe a new suspect. */
  private static final int VERIFIERS = 32;

  /** Dead members are pinged more often if there is more than one per this many usable members. */
  private static final int FEW_DEAD = 4;

  /** A probe of a metered member asks for help only with this ping: a stream costs kilobytes. */
  private static final int METERED_HELP_PING = 3;

  /** The nonce of a ping whose ack is ignored. */
  private static final long UNAWAITED = 0;

  private final GossipConfig config;
  private final NodeId self;
  private final Random random;
  private final MemberTable table;
  private final PacketSender sender;
  private final AntiEntropy antiEntropy;
  private final LocalHealth health;
  private final ProbeSchedule probes;
  private final RelayedProbes relayed;
  private final RelaySelector relaySelector;
  private final Vivaldi vivaldi;
  private final Bridges bridges;
  private final SiteWatch siteWatch;
  private final LinkState linkState;
  private long nextDeadPingNanos;
  private long nextMeteredDeadPingNanos;

  FailureDetector(
      GossipConfig config,
      NodeId self,
      Random random,
      MemberTable table,
      PacketSender sender,
      AntiEntropy antiEntropy,
      RelaySelector relaySelector,
      Bridges bridges,
      LinkState linkState,
      long nowNanos) {
    this.linkState = linkState;
    this.config = config;
    this.self = self;
    this.random = random;
    this.table = table;
    this.sender = sender;
    this.antiEntropy = antiEntropy;
    this.relaySelector = relaySelector;
    this.vivaldi = new Vivaldi(new Random(random.nextLong()));
    this.health = new LocalHealth(config.lifeguard().worstHealth());
    this.probes = new ProbeSchedule(config, random, table, health, nowNanos);
    this.bridges = bridges;
    this.siteWatch = new SiteWatch(random, table, probes::start);
    this.nextMeteredDeadPingNanos = nowNanos;
    this.relayed = new RelayedProbes(config);
    this.nextDeadPingNanos = nowNanos + config.deadProbeIntervalNanos();
  }

  /** Worsens the local health score by {@code evidence}. */
  void degradeHealth(int evidence) {
    health.degrade(evidence);
  }

  boolean isIsolated(long now) {
    return probes.isIsolated(now);
  }

  void onTick(long now, SwimOutput out) {
    for (RelayedProbes.Relay relay : relayed.unanswered(now)) {
      sender.send(
          relay.asker().id(),
          PacketSender.replyTo(relay.asker(), out),
          List.of(new Message.Nack(relay.nonce())));
    }
    probes.onTick(now, new ProbeActions(now, out));
  }

  /** Opens the streams to this node's relays, and keeps them open. */
  void keepRelaysAlive(long now, SwimOutput out) {
    for (NodeId relay : relaySelector.takeKeepAlives(now)) {
      Peer peer = table.get(relay);
      if (peer != null) {
        out.stream(relay, peer.contact.mesh(), List.of(new Message.Ping(UNAWAITED, relay)));
      }
    }
  }

  long nextDeadlineNanos() {
    long next = Math.min(probes.nextDeadlineNanos(), relaySelector.nextDeadlineNanos());
    next = Math.min(next, nextDeadPingNanos);
    return relayed.nextDeadlineNanos(next);
  }

  /** Probes that member now. */
  void probe(long now, Peer peer) {
    probes.start(now, peer);
  }

  /**
   * Starts the probes across metered links that are due. Call each second. Of all nodes on one side
   * of an outage, only the root pings the dead on the other.
   */
  void reviewMetered(long now, SwimOutput out) {
    siteWatch.review(now, out);
    bridges.review(now, linkState.bridged(), probes::start);
    if (bridges.tree().isRoot() && now - nextMeteredDeadPingNanos >= 0) {
      nextMeteredDeadPingNanos = now + config.deadProbeIntervalNanos();
      // A member that can only dial out has to make contact itself.
      pingAnyDead(
          now, table.unusable(true).stream().filter(peer -> !peer.dialsOutOnly()).toList(), out);
    }
  }

  /** Periodically pings a random dead near member, without waiting for an ack. */
  void pingDeadMember(long now, SwimOutput out) {
    if (now - nextDeadPingNanos < 0) {
      return;
    }
    // Many simultaneous deaths suggest a partition.
    List<Peer> unusable = table.unusable(false);
    boolean many = unusable.size() > table.nearCount() / FEW_DEAD;
    nextDeadPingNanos =
        now + (many ? config.probeIntervalNanos() : config.deadProbeIntervalNanos());
    pingAnyDead(now, unusable, out);
  }

  private void pingAnyDead(long now, List<Peer> unusable, SwimOutput out) {
    List<Peer> dead = unusable.stream().filter(peer -> peer.status == Member.Status.DEAD).toList();
    if (!dead.isEmpty()) {
      Peer peer = dead.get(random.nextInt(dead.size()));
      sender.send(peer.id, sender.to(now, peer, out), ping(peer, UNAWAITED));
    }
  }

  void onPing(PacketSource from, Message.Ping ping, PacketPacker answers) {
    if (!ping.target().equals(self)) {
      return;
    }
    if (from.link() == PacketSource.Link.DATAGRAM) {
      relaySelector.onPing(from.id());
    }
    answers.add(new Message.Ack(ping.nonce(), vivaldi.coordinate()));
    Message denialReason = table.correctionFor(from.id());
    Peer peer = table.get(from.id());
    if (denialReason != null) {
      answers.add(denialReason);
    } else if (peer == null) {
      antiEntropy.pulls(from.id()).forEach(answers::add);
    }
  }

  void onAck(long now, PacketSource from, Message.Ack ack, SwimOutput out) {
    bridges.onAck(from.id(), ack.nonce());
    Probe probe = probes.find(ack.nonce());
    if (probe == null) {
      linkState.onOtherAck(now, from, ack.nonce(), out);
    } else {
      table.sites().onHeard(now, probe.peer);
      if (from.id().equals(probe.peer.id)) {
        probes.onAnswered(now, probe);
        if (from.link() == PacketSource.Link.DATAGRAM || probe.pingedOnce()) {
          long sent = probe.sentNanos(ack.nonce());
          sample(probe.peer, sent, now)
              .ifPresent(
                  nanos -> onRoundTrip(probe.peer, sent, nanos, from.link(), ack.coordinate()));
        }
        if (!probe.peer.link.answeredSince(probe.startedNanos)) {
          probe.peer.delay().onProbe(ack.nonce() != probe.nonce);
        }
        linkState.onAnswer(now, probe, out);
        relaySelector.onAnswer();
        sender.onAnswer(from.link());
        table.links().onAnswer(now, probe.peer, from.link(), out);
      } else {
        if (probe.relayedBy() == null && !sender.isOpen(now, probe.peer)) {
          sample(probe.peer, probe.startedNanos, now)
              .ifPresent(nanos -> recordRoundTrip(probe.peer, probe.startedNanos, nanos));
        }
        probes.onRelayed(now, probe, from.id());
      }
    }
    RelayedProbes.Relay relay = relayed.end(now, from.id(), ack.nonce());
    if (relay != null) {
      sender.send(
          relay.asker().id(),
          PacketSender.replyTo(relay.asker(), out),
          List.of(new Message.Ack(relay.nonce(), vivaldi.coordinate())));
    }
  }

  private static OptionalLong sample(Peer peer, long sentNanos, long now) {
    return peer.lateAcks.sample(sentNanos, now, peer.rttNanos);
  }

  private void onRoundTrip(
      Peer peer, long sentNanos, long nanos, PacketSource.Link link, Coordinate theirs) {
    peer.coordinate = theirs;
    peer.delay().onRoundTrip(nanos);
    if (link == PacketSource.Link.DATAGRAM) {
      vivaldi.observe(peer.id, theirs, nanos);
    }
    if (!peer.metered) {
      probes.onRoundTrip(nanos);
    }
    recordRoundTrip(
        peer,
        sentNanos,
        link == PacketSource.Link.DATAGRAM || peer.metered
            ? nanos
            : withoutOutage(peer.rttNanos, nanos));
  }

  /**
   * Limits a sample that was taken on a stream. TCP delivers a ping that waited out an outage, and
   * that sample would lengthen all time-outs for the peer just when its link is unreliable.
   *
   * @param knownNanos the smoothed round trip; negative if there is none
   */
  static long withoutOutage(long knownNanos, long sampleNanos) {
    return knownNanos < 0
        ? sampleNanos
        : Math.min(sampleNanos, 2 * knownNanos + LinkDelay.RETRANSMISSION_NANOS);
  }

  private void recordRoundTrip(Peer peer, long sentNanos, long nanos) {
    RemoteSite site = peer.site;
    if (site != null) {
      site.onRoundTrip(sentNanos, nanos, peer.coordinate);
    }
    if (site != null && peer.metered) {
      table.links().adoptSiteRoundTrip(peer, site);
    } else {
      table.links().onRoundTrip(peer, nanos);
    }
  }

  /** The local node's network coordinate. */
  Coordinate coordinate() {
    return vivaldi.coordinate();
  }

  void onNack(long now, PacketSource from, Message.Nack nack) {
    probes.onNack(now, from.id(), nack.nonce());
  }

  void onPingRequest(long now, PacketSource from, Message.PingRequest request, SwimOutput out) {
    Peer target = table.get(request.target());
    if (target != null && target.status != Member.Status.LEFT) {
      long nonce = random.nextLong();
      relayed.begin(now, nonce, from, request.nonce(), target.id);
      sender.send(target.id, sender.to(now, target, out), ping(target, nonce));
    }
  }

  void onSuspectMessage(long now, SuspectMessage suspectMessage, SwimOutput out) {
    Peer peer = table.get(suspectMessage.target());
    if (table.onSuspectMessage(now, suspectMessage, out)
        && peer != null
        && !peer.metered
        && !peer.link.answeredSince(now - config.probeIntervalNanos())
        && random.nextInt(table.nearCount()) < VERIFIERS) {
      probes.start(now, peer);
    }
  }

  /** Builds a ping that includes any suspicion of the target, so that it can refute at once. */
  private List<Message> ping(Peer target, long nonce) {
    List<Message> messages = new ArrayList<>();
    messages.add(new Message.Ping(nonce, target.id));
    Message denialReason = table.correctionFor(target.id);
    if (denialReason != null) {
      messages.add(denialReason);
    }
    if (bridges.isCalled(target)) {
      messages.add(antiEntropy.checksum(target));
    }
    return messages;
  }

  /** Executes probe steps during one tick. */
  private final class ProbeActions implements ProbeSchedule.Steps {
    private final long now;
    private final SwimOutput out;

    ProbeActions(long now, SwimOutput out) {
      this.now = now;
      this.out = out;
    }

    @Override
    public void ask(Probe probe) {
      Peer peer = probe.peer;
      if (!sender.isOpen(now, peer)) {
        if (sender.mayShareNetwork(peer)) {
          out.send(peer.id, peer.contact.mesh(), ping(peer, probe.pingNonce()));
        }
        askOthers(probe);
        return;
      }
      List<Message> ping = ping(peer, probe.pingNonce());
      sender.send(peer.id, packet -> out.send(peer.id, peer.contact.mesh(), packet), ping);
      if (sender.isStreamed(peer) || sender.usesRelays(peer)) {
        out.stream(peer.id, peer.contact.mesh(), ping);
      }
    }

    @Override
    public void askOthers(Probe probe) {
      if (probe.ofDistant) {
        return;
      }
      Peer peer = probe.peer;
      boolean open = sender.isOpen(now, peer);
      if (peer.metered && open && probe.pings() != METERED_HELP_PING) {
        out.send(peer.id, peer.contact.mesh(), ping(peer, probe.pingNonce()));
        return;
      }
      if (peer.metered && !open && probe.pings() % METERED_HELP_PING != 1) {
        return;
      }
      List<Peer> helpers = new ArrayList<>();
      NodeId last = peer.link.relay();
      List<NodeId> preferred = new ArrayList<>(peer.contact.relays());
      if (last != null && !preferred.contains(last)) {
        preferred.add(last);
      }
      for (NodeId id : preferred) {
        Peer helper = table.get(id);
        if (helper != null && helper.status.usable()) {
          helpers.add(helper);
        }
      }
      if (!sender.usesRelays(peer)) {
        Predicate<Peer> other =
            helper -> helper != peer && helper.suspicion == null && !helpers.contains(helper);
        int count = peer.metered ? 1 : config.indirectProbes();
        helpers.addAll(sender.partners(now, random, count, other));
      }
      Message request = new Message.PingRequest(probe.nonce, peer.id);
      for (Peer helper : helpers) {
        sender.send(helper.id, sender.to(now, helper, out), List.of(request));
      }
      if (open) {
        List<Message> ping = ping(peer, probe.pingNonce());
        out.send(peer.id, peer.contact.mesh(), ping);
        if (!probe.isHelped()) {
          out.stream(peer.id, peer.contact.mesh(), ping);
        }
      }
      probe.onAsked(helpers.stream().map(helper -> helper.id).toList());
    }

    @Override
    public void silent(Probe probe) {
      table.links().onSilence(now, probe, out);
    }

    @Override
    public void relayed(Probe probe) {
      NodeId helper = probe.relayedBy();
      if (helper != null) {
        health.improve();
        table.links().onRelayed(now, probe, helper, out);
        missed(probe);
      }
    }

    /** A near member that is out of reach is probed again anyway. */
    private void missed(Probe probe) {
      if (linkState.onMissed(probe) && probe.peer.metered) {
        probes.start(now, probe.peer);
      }
    }

    @Override
    public void failed(Probe probe, boolean heard) {
      silent(probe);
      missed(probe);
      if (probe.ofDistant || linkState.leavesToNeighbours(probe.peer)) {
        return;
      }
      // A node that has no near member to hear from must still tell the metered ones.
      boolean soleWitness = table.nearCount() <= 2 && table.usable().meteredCount() > 0;
      table.suspectMember(now, probe.peer, heard || soleWitness || probe.peer.metered, out);
      if (probe.peer.metered) {
        siteWatch.onFailed(now, probe, bridges.tree().speaker());
      }
    }
  }
}
