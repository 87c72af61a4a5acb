// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.plain;

import io.rhizome.gossip.Member.Status;
import java.util.List;

/** A message of plain SWIM. Members are identified by number. */
sealed interface PlainMessage {
  /** The maximum size of a datagram. */
  int PACKET_BYTES = 1_200;

  /** Returns the approximate size of the message in MessagePack with named fields. */
  int bytes();

  /** A direct probe. */
  record Ping(int sequence) implements PlainMessage {
    @Override
    public int bytes() {
      return 45;
    }
  }

  /** A request to probe the target on the sender's behalf. */
  record PingRequest(int sequence, int target) implements PlainMessage {
    @Override
    public int bytes() {
      return 60;
    }
  }

  /** The answer to {@link Ping} and, through the helper, to {@link PingRequest}. */
  record Ack(int sequence) implements PlainMessage {
    @Override
    public int bytes() {
      return 20;
    }
  }

  /** Declares an incarnation of the subject alive, suspect or dead. */
  record Update(Status status, int subject, long incarnation) implements PlainMessage {
    @Override
    public int bytes() {
      return status == Status.ALIVE ? 95 : 55;
    }
  }

  /** The sender's full member list. Sent only on streams. */
  record State(boolean answer, List<Update> members) implements PlainMessage {
    @Override
    public int bytes() {
      return members.size() * 95;
    }
  }
}
