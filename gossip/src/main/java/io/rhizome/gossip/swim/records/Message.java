// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.coordinate.Coordinate;
import java.util.List;

/**
 * A gossip message. A packet carries several messages, and a message never spans packets. Members
 * that the receiver must already know are identified by {@link NodeId#prefix()}.
 */
public sealed interface Message {
  /** Maximum bytes of messages per packet: 1,200 minus the seal's header and tag. */
  int PACKET_BYTES = 1125;

  /** Size on the wire in bytes, the type included. */
  int bytes();

  /**
   * A direct probe, answered with {@link Ack}.
   *
   * @param nonce a random value echoed in the ack, so only the ping's receiver can answer
   * @param target the intended receiver, since addresses can be reassigned
   */
  record Ping(long nonce, NodeId target) implements Message {
    @Override
    public int bytes() {
      return 1 + 8 + 8;
    }
  }

  /**
   * The reply to a {@link Ping} or, through the helper, to a {@link PingRequest}.
   *
   * @param nonce the nonce of the request
   * @param coordinate the sender's network coordinate
   */
  record Ack(long nonce, Coordinate coordinate) implements Message {
    /** Creates an ack with the initial coordinate. */
    public Ack(long nonce) {
      this(nonce, Coordinate.ORIGIN);
    }

    @Override
    public int bytes() {
      return 1 + 8 + Coordinate.BYTES;
    }
  }

  /**
   * An indirect probe: asks the receiver to ping a member and relay the ack.
   *
   * @param nonce echoed in the reply
   * @param target the member to ping
   */
  record PingRequest(long nonce, NodeId target) implements Message {
    @Override
    public int bytes() {
      return 1 + 8 + 8;
    }
  }

  /**
   * Reports that the target of an indirect probe has not answered yet.
   *
   * @param nonce the nonce of the {@link PingRequest}
   */
  record Nack(long nonce) implements Message {
    @Override
    public int bytes() {
      return 1 + 8;
    }
  }

  /** Reports that a member failed a probe. */
  record Suspect(SuspectMessage suspectMessage) implements Message {
    @Override
    public int bytes() {
      return 1
          + 8
          + VarInt.versionBytes(suspectMessage.incarnation())
          + 8
          + 1
          + suspectMessage.signature().size();
    }
  }

  /**
   * Asks a suspect to refute a suspicion. Needs no signature, because it is not evidence. In a
   * sparse mesh, members pass it on towards the suspect.
   *
   * @param target the suspect
   * @param incarnation the suspected incarnation
   */
  record Challenge(NodeId target, long incarnation) implements Message {
    @Override
    public int bytes() {
      return 1 + 8 + VarInt.versionBytes(incarnation);
    }
  }

  /** Carries a signed record. */
  record Statement(SignedRecord record) implements Message {
    @Override
    public int bytes() {
      return 1 + record.bytes();
    }
  }

  /**
   * A request to join, answered with {@link Digest}s.
   *
   * @param alive the joiner's alive record
   */
  record Join(SignedRecord alive) implements Message {
    @Override
    public int bytes() {
      return 1 + alive.bytes();
    }
  }

  /**
   * Announces new records.
   *
   * @param records the {@link SignedRecord#id()} of each, 1 to {@link #MAX_RECORDS}
   */
  record Have(List<Integer> records) implements Message {
    public static final int HEADER_BYTES = 1 + 1;

    /** Maximum number of records per message. */
    public static final int MAX_RECORDS = 255;

    public Have {
      records = List.copyOf(records);
    }

    @Override
    public int bytes() {
      return HEADER_BYTES + 4 * records.size();
    }
  }

  /**
   * Requests announced records.
   *
   * @param records the {@link SignedRecord#id()} of each, 1 to {@link Have#MAX_RECORDS}
   */
  record Want(List<Integer> records) implements Message {
    public Want {
      records = List.copyOf(records);
    }

    @Override
    public int bytes() {
      return Have.HEADER_BYTES + 4 * records.size();
    }
  }

  /**
   * Hashes of the sender's state, over 2^k equal ranges of {@link NodeId#prefix()}. Answered with
   * {@link Digest}s of the ranges that differ.
   *
   * @param hashes one per range; a power of two, up to {@link #MAX_RANGES}
   */
  record Summary(List<Integer> hashes) implements Message {
    /** Maximum number of ranges. */
    public static final int MAX_RANGES = 256;

    public Summary {
      hashes = List.copyOf(hashes);
      if (Integer.bitCount(hashes.size()) != 1 || hashes.size() > MAX_RANGES) {
        throw new IllegalArgumentException(
            "a summary has 1, 2, 4 .. 256 ranges, not " + hashes.size());
      }
    }

    @Override
    public int bytes() {
      return 1 + 1 + 4 * hashes.size();
    }
  }

  /**
   * A page of the sender's member list, in unsigned order of {@link NodeId#prefix()}. The receiver
   * pulls newer entries and, unless this is a reply, replies with its own newer entries.
   *
   * @param answer true for a reply, whose range is ignored
   * @param after the start of the range, exclusive
   * @param upTo the end of the range, inclusive
   * @param entries the members in the range that the sender knows
   */
  record Digest(boolean answer, long after, long upTo, List<Entry> entries) implements Message {
    static final int HEADER_BYTES = 1 + 1 + 2 * 8 + 1;

    /** Maximum number of entries per message. */
    public static final int MAX_ENTRIES = (PACKET_BYTES - HEADER_BYTES) / Entry.BYTES;

    public Digest {
      entries = List.copyOf(entries);
    }

    @Override
    public int bytes() {
      return HEADER_BYTES + entries.size() * Entry.BYTES;
    }

    /**
     * The sender's state for one member.
     *
     * @param owner the member's id prefix
     * @param incarnation the latest known incarnation
     * @param status the status according to the sender, unverified
     * @param recordsHash a hash of the member's labels and model records
     */
    public record Entry(long owner, long incarnation, Member.Status status, int recordsHash) {
      static final int BYTES = 8 + 8 + 1 + 4;
    }
  }

  /**
   * Requests the records of one owner that the sender lacks. Versions omit the boot epoch.
   *
   * @param owner the owner's id prefix
   * @param incarnation the latest incarnation that the sender knows; 0 if none
   * @param after the start of the version range, exclusive
   * @param upTo the end of the version range, inclusive
   * @param held the versions in the range that the sender already has
   */
  record Pull(long owner, long incarnation, int after, int upTo, List<Integer> held)
      implements Message {
    static final int HEADER_BYTES = 1 + 8 + 8 + 4 + 4 + 2;

    /** Maximum number of versions per message. */
    public static final int MAX_HELD = (PACKET_BYTES - HEADER_BYTES) / 4;

    public Pull {
      held = List.copyOf(held);
    }

    @Override
    public int bytes() {
      return HEADER_BYTES + held.size() * 4;
    }
  }
}
