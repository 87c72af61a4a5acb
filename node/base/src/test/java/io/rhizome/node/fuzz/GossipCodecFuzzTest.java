// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import io.rhizome.gossip.transport.GossipCodec;
import io.rhizome.gossip.transport.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the decoder alone. The gossip module's {@code PacketFuzzTest} covers what follows it. */
@Tag("slow")
class GossipCodecFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(64 << 10, 0, Set.of(MalformedPacketException.class));
  private static final NodeId MEMBER = NodeId.ofPublicKey(new byte[] {1});

  @Test
  void decodesOrRefusesAnyPacket() throws Exception {
    Bytes bytes = Bytes.of(new byte[] {1, 2, 3});
    RecordKey model = new RecordKey(RecordKey.Kind.MODEL, "digits", 3);
    RecordKey alive = new RecordKey(RecordKey.Kind.ALIVE, "", 0);
    Message.Digest.Entry entry = new Message.Digest.Entry(1, 2, Member.Status.SUSPECT, 3);
    List<byte[]> valid =
        Stream.<List<Message>>of(
                List.of(new Message.Ping(1, MEMBER), new Message.Ack(1), new Message.Nack(2)),
                List.of(new Message.PingRequest(1, MEMBER), new Message.Challenge(MEMBER, 7)),
                List.of(new Message.Suspect(new SuspectMessage(MEMBER, 7, MEMBER, bytes))),
                List.of(new Message.Statement(new SignedRecord(MEMBER, model, 9, bytes, bytes))),
                List.of(new Message.Join(new SignedRecord(MEMBER, alive, 9, bytes, bytes))),
                List.of(new Message.Have(List.of(1, 2)), new Message.Want(List.of(3))),
                List.of(new Message.Summary(List.of(1, 2, 3, 4))),
                List.of(new Message.Digest(true, 0, 9, List.of(entry))),
                List.of(new Message.Pull(1, 2, 3, 4, List.of(5))))
            .map(GossipCodec::encode)
            .toList();
    Fuzzer.run(getClass(), GossipCodecFuzzTest::fuzzerTestOneInput, 10_000, valid);
  }

  /** Members pass on what they decoded, so it must fit a packet and stay the same. */
  public static boolean fuzzerTestOneInput(byte[] input) throws MalformedPacketException {
    Optional<List<Message>> packet = CONTRACT.parse(input, () -> decode(input));
    if (packet.isPresent()) {
      assertThat(decode(GossipCodec.encode(packet.get()))).isEqualTo(packet.get());
    }
    return packet.isPresent();
  }

  private static List<Message> decode(byte[] packet) throws MalformedPacketException {
    return GossipCodec.decode(
        ByteBuffer.wrap(packet), prefix -> prefix == MEMBER.prefix() ? MEMBER : null);
  }
}
