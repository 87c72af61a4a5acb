// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import static io.rhizome.gossip.swim.Fixtures.authority;
import static io.rhizome.gossip.swim.Fixtures.forged;
import static io.rhizome.gossip.swim.Fixtures.id;
import static io.rhizome.gossip.swim.Fixtures.own;
import static io.rhizome.gossip.swim.Fixtures.sender;
import static io.rhizome.gossip.swim.Fixtures.state;
import static io.rhizome.gossip.swim.Fixtures.suspectMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.Fixtures;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.MutableSwimCounters;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import io.rhizome.gossip.swim.spread.Dissemination;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests each transition of {@link MemberTable}. */
class MemberTableTest {
  private static final long SECOND = 1_000_000_000L;

  private final GossipConfig config = GossipConfig.defaults();
  private final MutableSwimCounters tally = new MutableSwimCounters();
  private final RecordVerifier verifier = new RecordVerifier(authority(0), tally);
  private final Dissemination news = new Dissemination();
  private final MemberTable table =
      new MemberTable(config, id(0), authority(0), verifier, news, tally);
  private final Fixtures.Recorder out = new Fixtures.Recorder();
  private final OwnRecords one = own(1, 1);

  @Test
  void aGenuineAliveOfAnUnknownNodeMakesItAlive() {
    table.onAlive(0, one.alive(), out);
    assertThat(status()).isEqualTo(Status.ALIVE);
    assertThat(out.events).containsExactly(new SwimEvent.Joined(id(1), Fixtures.endpoint(1)));
  }

  @Test
  void aForgedAliveChangesNothingAndIsCounted() {
    table.onAlive(0, forged(one.alive()), out);
    assertThat(status()).isNull();
    assertThat(tally.recordsRejected).isEqualTo(1);
  }

  @Test
  void suspectingAMemberTakesTwoSourcesWhileOthersAreReachable() {
    meet(1, 2, 3);
    suspect(0, 2);
    assertThat(status()).isEqualTo(Status.ALIVE);
    suspect(0, 2);
    assertThat(status()).as("the same again").isEqualTo(Status.ALIVE);
    suspect(0, 3);
    assertThat(status()).isEqualTo(Status.SUSPECT);
    assertThat(out.events).contains(new SwimEvent.Suspected(id(1), id(3)));
  }

  @Test
  void oneSuspicionSourceSufficesIfNoOtherMemberIsReachable() {
    table.onAlive(0, one.alive(), out);
    suspect(0, 2);
    assertThat(status()).isEqualTo(Status.SUSPECT);
  }

  @Test
  void anUnconfirmedSuspicionAffectsRoutingButCausesNoDeath() {
    meet(1, 2, 3);
    table.onPacket(10 * SECOND, sender(3));
    suspect(10 * SECOND, 2);
    assertThat(reachability()).isEqualTo(Reachability.NONE);
    long over = 10 * SECOND + 6 * config.suspicionNanos(4);
    table.onPacket(over, sender(3));
    tick(over);
    assertThat(status()).isEqualTo(Status.ALIVE);
    assertThat(reachability()).isEqualTo(Reachability.DIRECT);
  }

  @Test
  void aRecentAckOutweighsSuspicions() {
    meet(1, 2, 3);
    table.links().onAnswer(10 * SECOND, peer(1), PacketSource.Link.DATAGRAM, out);
    suspect(10 * SECOND + 1, 2);
    assertThat(reachability()).isEqualTo(Reachability.DIRECT);
  }

  @Test
  void aForgedSuspicionIsIgnoredAndCounted() {
    table.onAlive(0, one.alive(), out);
    SuspectMessage forged =
        new SuspectMessage(id(1), one.incarnation(), id(2), Bytes.of(new byte[] {1, 2, 3, 4}));
    table.onSuspectMessage(0, forged, out);
    assertThat(status()).isEqualTo(Status.ALIVE);
    assertThat(tally.recordsRejected).isEqualTo(1);
  }

  @Test
  void aSuspicionOfAnotherIncarnationIsIgnored() {
    SignedRecord before = one.alive();
    table.onAlive(0, one.raiseIncarnation(before.version()), out);
    table.onSuspectMessage(0, suspectMessage(1, before.version(), 2), out);
    table.onSuspectMessage(0, suspectMessage(1, one.incarnation() + 1, 2), out);
    assertThat(status()).isEqualTo(Status.ALIVE);
  }

  @Test
  void aSuspectThatRefutedIsAliveAgainAfterAMinuteWithoutSuspicion() {
    suspect();
    table.onAlive(0, one.raiseIncarnation(one.incarnation()), out);
    tick(MemberTable.CALM_NANOS - 1);
    assertThat(status()).isEqualTo(Status.SUSPECT);
    tick(MemberTable.CALM_NANOS);
    assertThat(status()).isEqualTo(Status.ALIVE);
    assertThat(out.events).contains(new SwimEvent.Cleared(id(1)));
  }

  @Test
  void theSameIncarnationDoesNotClearTheSuspect() {
    suspect();
    assertThat(table.onAlive(0, one.alive(), out)).isInstanceOf(Message.Challenge.class);
    tick(1);
    assertThat(peer(1).suspicion).isNotNull();
  }

  @Test
  void aSuspectThatDoesNotRefuteInTimeIsDead() {
    suspect();
    tick(config.suspicionNanos(2) - 1);
    assertThat(status()).isEqualTo(Status.SUSPECT);
    tick(config.suspicionNanos(2));
    assertThat(status()).isEqualTo(Status.DEAD);
    assertThat(out.events).contains(new SwimEvent.Died(id(1)));
  }

  @Test
  void aSuspectThatAcksIsNotDeclaredDead() {
    suspect();
    table.links().onAnswer(SECOND, peer(1), PacketSource.Link.DATAGRAM, out);
    tick(config.suspicionNanos(2));
    assertThat(status()).isEqualTo(Status.SUSPECT);
    tick(config.suspicionNanos(2) + SECOND);
    assertThat(status()).isEqualTo(Status.DEAD);
  }

  @Test
  void aSuspectIsChallengedTwiceBeforeTheTimeout() {
    suspect();
    long time = config.suspicionNanos(2);
    List<NodeId> called = new ArrayList<>();
    for (long now = 0; now < time; now = table.nextDeadlineNanos(time)) {
      table.onTick(now, suspectedNode -> called.add(suspectedNode.id), out);
    }
    assertThat(called).containsExactly(id(1), id(1));
  }

  @Test
  void aStaleAliveOfAnUnusableMemberGetsItsLatestRecord() {
    OwnRecords lost = own(1, 1);
    OwnRecords known = own(1, 5);
    table.onAlive(0, known.alive(), out);
    assertThat(table.onAlive(0, lost.alive(), out)).isEqualTo(new Message.Statement(known.alive()));

    SignedRecord goodbye = known.leave();
    table.onLeave(0, goodbye, out);
    assertThat(table.onAlive(0, lost.alive(), out)).isEqualTo(new Message.Statement(goodbye));

    tick(config.forgetAfterNanos());
    assertThat(status()).isNull();
    assertThat(table.onAlive(0, lost.alive(), out)).isEqualTo(new Message.Statement(goodbye));
  }

  @Test
  void aSmallRoundTripChangeDoesNotUpdateTheView() {
    table.onAlive(0, one.alive(), out);
    table.links().onRoundTrip(peer(1), 8_000);
    long before = table.changes();
    table.links().onRoundTrip(peer(1), 8_100);
    assertThat(table.changes()).isEqualTo(before);
    table.links().onRoundTrip(peer(1), 80_000);
    assertThat(table.changes()).isGreaterThan(before);
  }

  @Test
  void aDeadMemberRejoinsOnlyWithAHigherIncarnation() {
    kill();
    assertThat(table.onAlive(0, one.alive(), out)).isInstanceOf(Message.Challenge.class);
    assertThat(status()).isEqualTo(Status.DEAD);
    table.onAlive(0, one.raiseIncarnation(one.incarnation()), out);
    assertThat(status()).isEqualTo(Status.ALIVE);
  }

  @Test
  void aLeaveMarksAnAliveSuspectOrDeadMemberAsLeft() {
    table.onAlive(0, one.alive(), out);
    table.onLeave(0, one.leave(), out);
    assertThat(status()).isEqualTo(Status.LEFT);

    table.onAlive(0, one.raiseIncarnation(one.incarnation()), out);
    suspect(0, 2);
    table.onLeave(0, one.leave(), out);
    assertThat(status()).isEqualTo(Status.LEFT);

    table.onAlive(0, one.raiseIncarnation(one.incarnation()), out);
    kill();
    table.onLeave(0, one.leave(), out);
    assertThat(status()).isEqualTo(Status.LEFT);
  }

  @Test
  void aForgedOrStaleLeaveIsIgnored() {
    SignedRecord old = one.leave();
    table.onAlive(0, one.raiseIncarnation(one.incarnation()), out);
    table.onLeave(0, old, out);
    table.onLeave(0, forged(one.leave()), out);
    assertThat(status()).isEqualTo(Status.ALIVE);
  }

  @Test
  void aMemberThatLeftCannotBeSuspectedAndRejoinsWithAHigherIncarnation() {
    table.onAlive(0, one.alive(), out);
    table.onLeave(0, one.leave(), out);
    suspect(0, 2);
    assertThat(status()).isEqualTo(Status.LEFT);
    table.onAlive(0, own(1, 2).alive(), out);
    assertThat(status()).isEqualTo(Status.ALIVE);
  }

  @Test
  void aDeadMemberIsEventuallyReplacedByATombstone() {
    kill();
    tick(config.suspicionNanos(2) + config.forgetAfterNanos());
    assertThat(status()).isNull();
    assertThat(table.onAlive(0, one.alive(), out)).isInstanceOf(Message.Challenge.class);
    assertThat(status()).isNull();
    assertThat(table.correctionFor(id(1)))
        .isEqualTo(new Message.Challenge(id(1), one.incarnation()));
    table.onAlive(0, one.raiseIncarnation(one.incarnation()), out);
    assertThat(status()).isEqualTo(Status.ALIVE);
  }

  @Test
  void aHigherBootEpochDiscardsEarlierRecords() {
    OwnRecords loaded = own(1, 1);
    table.onAlive(0, loaded.alive(), out);
    loaded.publish(state(1, 3)).forEach(table::onRecord);
    assertThat(peer(1).records.models()).hasSize(3);
    table.onAlive(0, own(1, 2).alive(), out);
    assertThat(peer(1).records.models()).isEmpty();
    loaded.publish(state(1, 4)).forEach(table::onRecord);
    assertThat(peer(1).records.models()).as("the ghost is not heard").isEmpty();
  }

  @Test
  void aFullTableEvictsOnlyUnusableMembers() {
    GossipConfig small =
        new GossipConfig(
            1000, 500, 3, 4, 200, 3, 500, 4, 1000, 1000, 9000, 1, 1, 2, GossipConfig.Lifeguard.ON);
    MemberTable two = new MemberTable(small, id(0), authority(0), verifier, news, tally);
    two.onAlive(0, own(1, 1).alive(), out);
    two.onAlive(0, own(2, 1).alive(), out);
    two.onAlive(0, own(3, 1).alive(), out);
    assertThat(two.usable()).extracting(peer -> peer.id).containsExactlyInAnyOrder(id(1), id(2));
    assertThat(tally.recordsOverCap).isEqualTo(1);
    two.onLeave(0, own(2, 1).leave(), out);
    two.onAlive(0, own(3, 1).alive(), out);
    assertThat(two.usable()).extracting(peer -> peer.id).containsExactlyInAnyOrder(id(1), id(3));
    assertThat(two.all().size()).isEqualTo(2);
  }

  @Test
  void roundTripsAreSmoothed() {
    table.onAlive(0, one.alive(), out);
    table.links().onRoundTrip(peer(1), 800);
    table.links().onRoundTrip(peer(1), 1600);
    assertThat(peer(1).rttNanos).isEqualTo(900L);
  }

  private void suspect() {
    table.onAlive(0, one.alive(), out);
    suspect(0, 2);
  }

  private void kill() {
    suspect();
    tick(config.suspicionNanos(2));
  }

  private void suspect(long now, int source) {
    table.onSuspectMessage(now, suspectMessage(1, one.incarnation(), source), out);
  }

  private void tick(long now) {
    table.onTick(now, suspectedNode -> {}, out);
  }

  /** Members that have answered just now. */
  private void meet(int... nodes) {
    for (int node : nodes) {
      table.onAlive(0, node == 1 ? one.alive() : own(node, 1).alive(), out);
      table.links().onAnswer(0, peer(node), PacketSource.Link.DATAGRAM, out);
      table.onPacket(0, sender(node));
    }
  }

  private Peer peer(int node) {
    return Objects.requireNonNull(table.get(id(node)));
  }

  private Reachability reachability() {
    return peer(1).link.reachability();
  }

  private @Nullable Status status() {
    Peer peer = table.get(id(1));
    return peer == null ? null : peer.status;
  }
}
