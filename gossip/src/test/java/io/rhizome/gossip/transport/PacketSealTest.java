// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.Fixtures;
import io.rhizome.gossip.swim.records.Message;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PacketSealTest {
  private static final byte[] CONTENT = {1, 2, 3};

  private final PacketSeal sender =
      new PacketSeal("", Fixtures.id(1), filled(16, 1), Fixtures.authority(1));
  private final PacketSeal receiver =
      new PacketSeal("", Fixtures.id(2), filled(16, 2), Fixtures.authority(2));

  @Test
  void opensASealedPacketAndIdentifiesTheSender() {
    PacketSeal.Opened opened = requireNonNull(receiver.open(0, seal(sender, CONTENT)));
    assertThat(opened.sender()).isEqualTo(Fixtures.id(1));
    assertThat(opened.content()).isEqualTo(Bytes.of(CONTENT));
  }

  @Test
  void theLargestPacketHasTwelveHundredBytes() {
    assertThat(seal(sender, new byte[Message.PACKET_BYTES])).hasSize(1_200);
    assertThatThrownBy(() -> seal(sender, new byte[Message.PACKET_BYTES + 1]))
        .hasMessageContaining("at most 1200 bytes");
  }

  @Test
  void dropsAPacketOfWhichAnyByteWasChanged() {
    byte[] packet = seal(sender, CONTENT);
    for (int i = 0; i < packet.length; i++) {
      byte[] changed = packet.clone();
      changed[i] ^= 0x40;
      assertThat(receiver.open(0, changed)).as("byte %d", i).isNull();
    }
    assertThat(receiver.open(0, packet)).isNotNull();
  }

  @Test
  void dropsReplaysAndPacketsOlderThanTheReplayWindow() {
    byte[] first = seal(sender, CONTENT);
    assertThat(receiver.open(0, first)).isNotNull();
    assertThat(receiver.open(0, first)).isNull();
    byte[] late = seal(sender, CONTENT);
    for (int i = 0; i < 1_024; i++) {
      receiver.open(0, seal(sender, CONTENT));
    }
    assertThat(receiver.open(0, late)).isNull();
    assertThat(receiver.drops().replayed).isEqualTo(2);
  }

  @Test
  void acceptsPacketsOutOfOrder() {
    byte[] first = seal(sender, CONTENT);
    byte[] second = seal(sender, CONTENT);
    assertThat(receiver.open(0, second)).isNotNull();
    assertThat(receiver.open(0, first)).isNotNull();
  }

  @Test
  void streamPacketsBypassTheReplayWindow() {
    byte[] streamed = seal(sender, CONTENT);
    for (int i = 0; i < 2_000; i++) {
      receiver.open(0, seal(sender, CONTENT));
    }
    PacketSeal.Opened opened = requireNonNull(receiver.openStreamed(0, streamed, Fixtures.id(1)));
    assertThat(opened.sender()).isEqualTo(Fixtures.id(1));
    assertThat(receiver.open(0, seal(sender, CONTENT))).isNotNull();
    assertThat(receiver.drops().replayed).isZero();
  }

  @Test
  void dropsAStreamPacketNotSealedByTheStreamsPeer() {
    assertThat(receiver.openStreamed(0, seal(sender, CONTENT), Fixtures.id(3))).isNull();
    assertThat(receiver.drops().notAuthentic).isEqualTo(1);
  }

  /** Threat model: anyone who reaches the mesh port cannot "read or forge gossip". */
  @Test
  void dropsAPacketSealedInAnotherMesh() {
    PacketSeal named = new PacketSeal("mesh", Fixtures.id(1), filled(16, 1), Fixtures.authority(1));
    assertThat(receiver.open(0, seal(named, CONTENT))).isNull();
    PacketSeal same = new PacketSeal("mesh", Fixtures.id(2), filled(16, 2), Fixtures.authority(2));
    assertThat(same.open(0, seal(named, CONTENT))).isNotNull();
  }

  @Test
  void theLargestPacketFitsAnMtuOf1280OverIpv6() {
    int ipv6AndUdp = 40 + 8;
    assertThat(seal(sender, new byte[Message.PACKET_BYTES]).length + ipv6AndUdp)
        .isLessThanOrEqualTo(1_280);
  }

  @Test
  void acceptsPacketsOfARestartedSender() {
    receiver.open(0, seal(sender, CONTENT));
    PacketSeal again = new PacketSeal("", Fixtures.id(1), filled(16, 3), Fixtures.authority(1));
    assertThat(receiver.open(0, seal(again, CONTENT))).isNotNull();
  }

  @Test
  void sealingTheSameContentTwiceGivesDifferentCiphertexts() {
    byte[] one = seal(sender, CONTENT);
    byte[] two = seal(sender, CONTENT);
    assertThat(Arrays.copyOfRange(one, PacketSeal.HEADER_BYTES, one.length))
        .isNotEqualTo(Arrays.copyOfRange(two, PacketSeal.HEADER_BYTES, two.length));
  }

  @Test
  void dropsUnsealedPackets() {
    assertThat(receiver.open(0, new byte[0])).isNull();
    assertThat(
            receiver.open(
                0,
                "plain text, and rather long for a header of its kind, 75 bytes of it"
                    .getBytes(java.nio.charset.StandardCharsets.US_ASCII)))
        .isNull();
    assertThat(receiver.open(0, new byte[1_300])).isNull();
    assertThat(receiver.drops().notSealed).isEqualTo(3);
  }

  @Test
  void dropsAPacketWithAnIncompatibleProtocolVersion() {
    byte[] packet = seal(sender, CONTENT);
    packet[1] = 3;
    packet[2] = 5;
    assertThat(receiver.open(0, packet)).isNull();
    assertThat(receiver.drops().incompatible).isEqualTo(1);
  }

  @Test
  void randomBytesNeverOpen() {
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      byte[] junk = new byte[random.nextInt(1_300)];
      random.nextBytes(junk);
      assertThat(receiver.open(0, junk)).isNull();
    }
  }

  /** Threat model: an enrolled node cannot "speak as another, in gossip either". */
  @Test
  void aThirdMemberCannotSealInTheSendersName() {
    PacketSeal forger = new PacketSeal("", Fixtures.id(1), filled(16, 1), Fixtures.authority(3));
    assertThat(receiver.open(0, seal(forger, CONTENT))).isNull();
    assertThat(receiver.drops().notAuthentic).isEqualTo(1);
  }

  /** Threat model: an enrolled node cannot "read the gossip between two others". */
  @Test
  void aThirdMemberCannotOpenAPacketAsItselfOrAsTheReceiver() {
    byte[] packet = seal(sender, CONTENT);
    for (int posed : List.of(2, 3)) {
      PacketSeal third =
          new PacketSeal("", Fixtures.id(posed), filled(16, 3), Fixtures.authority(3));
      assertThat(third.open(0, packet)).isNull();
    }
  }

  @Test
  void aPacketCannotBeReflectedToItsSender() {
    byte[] packet = seal(sender, CONTENT);
    assertThat(sender.open(0, packet)).isNull();
    byte[] boot = filled(16, 1);
    PairKeys keys = new PairKeys(Fixtures.authority(1), "", Fixtures.id(1), boot);
    assertThat(keys.to(Fixtures.id(2))).isNotNull().isNotEqualTo(keys.from(Fixtures.id(2), boot));
  }

  @Test
  void aNodeThatIsNoLongerEnrolledHasNoKeyInEitherDirection() {
    FakeAuthority enrollments = new FakeAuthority(2);
    PacketSeal seal = new PacketSeal("", Fixtures.id(2), filled(16, 2), enrollments);
    assertThat(seal.open(0, seal(sender, CONTENT))).isNotNull();
    assertThat(seal.seal(Fixtures.id(1), CONTENT)).isNotNull();
    enrollments.revoked.add(Fixtures.id(1));
    assertThat(seal.open(0, seal(sender, CONTENT))).isNull();
    assertThat(seal.seal(Fixtures.id(1), CONTENT)).isNull();
  }

  @Test
  void forgedPacketsCostOneAgreementForEachEnrolledNodeAtALimitedRate() {
    FakeAuthority enrollments = new FakeAuthority(2);
    PacketSeal seal = new PacketSeal("", Fixtures.id(2), filled(16, 2), enrollments);
    assertThat(seal.open(0, seal(sender, CONTENT))).isNotNull();
    enrollments.revoked.add(Fixtures.id(3));
    int nodes = PairKeys.MAX_ASKED_PER_SECOND + 50;
    byte[] forged = seal(sender, CONTENT);
    for (int second = 0; second < 3; second++) {
      for (int node = 3; node <= 3 + nodes; node++) {
        System.arraycopy(Fixtures.id(node).bytes(), 0, forged, 3, NodeId.BYTES);
        assertThat(seal.open(second * 1_000_000_000L, forged)).isNull();
      }
      assertThat(enrollments.agreements)
          .hasValue(second == 0 ? PairKeys.MAX_ASKED_PER_SECOND : 1 + nodes);
      assertThat(seal.open(second * 1_000_000_000L, seal(sender, CONTENT))).isNotNull();
    }
  }

  @Test
  void keepsABoundedNumberOfSecrets() {
    FakeAuthority enrollments = new FakeAuthority(0);
    PairKeys keys = new PairKeys(enrollments, "", Fixtures.id(0), filled(16, 0));
    for (int node = 1; node <= PairKeys.MAX_PAIRS + 1; node++) {
      assertThat(keys.to(Fixtures.id(node))).isNotNull();
    }
    assertThat(keys.to(Fixtures.id(2))).isNotNull();
    assertThat(enrollments.agreements).hasValue(PairKeys.MAX_PAIRS + 1);
    assertThat(keys.to(Fixtures.id(1))).isNotNull();
    assertThat(enrollments.agreements).hasValue(PairKeys.MAX_PAIRS + 2);
  }

  @Test
  void aMemberCannotEvictTheReplayWindowOfAnother() {
    byte[] packet = seal(sender, CONTENT);
    assertThat(receiver.open(0, packet)).isNotNull();
    for (int start = 0; start < 8_200; start++) {
      byte[] boot = ByteBuffer.allocate(16).putInt(start).array();
      PacketSeal third = new PacketSeal("", Fixtures.id(3), boot, Fixtures.authority(3));
      assertThat(receiver.open(0, seal(third, CONTENT))).isNotNull();
    }
    assertThat(receiver.open(0, packet)).isNull();
  }

  @Test
  void aGreetingNamesItsSenderAndProvesNothing() {
    byte[] packet = sender.greeting(6, new Random(1));
    assertThat(packet).hasSize(81).startsWith(0x51, 1, 2);
    assertThat(receiver.open(0, packet))
        .isEqualTo(new PacketSeal.Opened(Fixtures.id(1), true, Bytes.of(packet)));
  }

  @Test
  void dropsThePacketOfASenderWithoutPairKeysAsIncompatible() {
    byte[] packet = sender.greeting(6, new Random(1));
    packet[2] = 1;
    assertThat(receiver.open(0, packet)).isNull();
    assertThat(receiver.drops().incompatible).isEqualTo(1);
  }

  @Test
  void theReplayWindowAcceptsEachCounterOnce() {
    ReplayWindow window = new ReplayWindow();
    assertThat(window.accept(5)).isTrue();
    assertThat(window.accept(5)).isFalse();
    assertThat(window.accept(3)).isTrue();
    assertThat(window.accept(5_000)).isTrue();
    assertThat(window.accept(3_976)).isFalse();
    assertThat(window.accept(3_977)).isTrue();
    assertThat(window.accept(3_977)).isFalse();
    assertThat(window.accept(-1)).isFalse();
    assertThat(window.accept(Long.MAX_VALUE)).isTrue();
  }

  private static byte[] seal(PacketSeal from, byte[] content) {
    return requireNonNull(from.seal(Fixtures.id(2), content));
  }

  private static byte[] filled(int length, int value) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }
}
