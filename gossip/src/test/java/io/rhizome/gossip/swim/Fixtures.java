// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.RecordAuthority;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Nodes named by a number, with signatures that a test can tell from forgeries. */
public final class Fixtures {
  private Fixtures() {}

  public static NodeId id(int node) {
    return NodeId.ofPublicKey(("node " + node).getBytes(StandardCharsets.UTF_8));
  }

  public static Endpoint endpoint(int node) {
    return new Endpoint("n" + node, 7700);
  }

  public static PacketSource sender(int node) {
    return new PacketSource(id(node), endpoint(node), PacketSource.Link.DATAGRAM);
  }

  public static NodeState state(int node, int models) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("name", "n" + node);
    return new NodeState(
        endpoint(node), new Endpoint("n" + node, 8001), labels, residencies(1, models));
  }

  public static List<Residency> residencies(int from, int count) {
    List<Residency> held = new ArrayList<>();
    for (int i = from; i < from + count; i++) {
      held.add(new Residency("m" + i, 1, "%064x".formatted(i), Residency.State.READY));
    }
    return held;
  }

  /** Signs as that node; verifies all nodes. */
  public static RecordAuthority authority(int node) {
    return new RecordAuthority() {
      @Override
      public boolean isEnrolled(NodeId sender) {
        return true;
      }

      @Override
      public byte[] sharedSecret(NodeId other) {
        return Long.toString(id(node).prefix() + other.prefix()).getBytes(StandardCharsets.UTF_8);
      }

      @Override
      public byte[] sign(byte[] record) {
        return signature(id(node), record);
      }

      @Override
      public boolean verify(NodeId owner, byte[] record, byte[] signature) {
        return Arrays.equals(signature, signature(owner, record));
      }
    };
  }

  private static byte[] signature(NodeId owner, byte[] record) {
    int hash = 31 * Arrays.hashCode(record) + owner.hashCode();
    return new byte[] {(byte) hash, (byte) (hash >> 8), (byte) (hash >> 16), (byte) (hash >> 24)};
  }

  public static OwnRecords own(int node, int bootEpoch) {
    return new OwnRecords(id(node), bootEpoch, state(node, 0), authority(node));
  }

  /** A suspect message about a node's first incarnation. */
  public static SuspectMessage suspectMessage(int suspectedNode, int source) {
    return suspectMessage(suspectedNode, 1L << 32, source);
  }

  public static SuspectMessage suspectMessage(int suspectedNode, long incarnation, int source) {
    return SuspectMessage.sign(id(suspectedNode), incarnation, id(source), authority(source));
  }

  /** A record whose signature is wrong. */
  public static SignedRecord forged(SignedRecord record) {
    return new SignedRecord(
        record.owner(), record.key(), record.version(), record.value(), Bytes.of(new byte[] {1}));
  }

  /** Records the output of a state machine. */
  public static final class Recorder implements SwimOutput {
    final List<Packet> packets = new ArrayList<>();
    final List<Packet> streamed = new ArrayList<>();
    public final List<SwimEvent> events = new ArrayList<>();

    record Packet(Endpoint to, List<Message> messages) {}

    @Override
    public void send(NodeId to, Endpoint at, List<Message> packet) {
      sendToSeed(at, packet);
    }

    @Override
    public void sendToSeed(Endpoint at, List<Message> packet) {
      packets.add(new Packet(at, packet));
    }

    @Override
    public void stream(NodeId to, Endpoint at, List<Message> packet) {
      streamed.add(new Packet(at, packet));
    }

    @Override
    public void streamToSeed(Endpoint at, List<Message> packet) {
      streamed.add(new Packet(at, packet));
    }

    @Override
    public void onEvent(SwimEvent event) {
      events.add(event);
    }

    List<Message> to(int node) {
      List<Message> messages = new ArrayList<>();
      for (Packet packet : packets) {
        if (packet.to().equals(endpoint(node))) {
          messages.addAll(packet.messages());
        }
      }
      return messages;
    }

    <T extends Message> List<T> to(int node, Class<T> type) {
      return to(node).stream().filter(type::isInstance).map(type::cast).toList();
    }

    void clear() {
      packets.clear();
      streamed.clear();
      events.clear();
    }
  }
}
