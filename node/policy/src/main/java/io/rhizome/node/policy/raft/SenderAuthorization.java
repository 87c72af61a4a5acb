// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.OpenSessionRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.rhizome.gossip.NodeId;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes Raft requests by the sender that the transport authenticated. Rejects requests on
 * behalf of another node, and everything except a join from a non-member.
 *
 * @param member tests for current and joining voters
 * @param mayVote tests for nodes that may join
 * @param dead tests for voters that this node has seen dead for long, or no longer needs
 */
record SenderAuthorization(
    NodeId self, Predicate<NodeId> member, Predicate<NodeId> mayVote, Predicate<NodeId> dead) {
  private static final Set<String> MEMBER_SUBJECTS =
      new TreeSet<>(
          Set.of(
              "append",
              "closeSession",
              "command",
              "configure",
              "install",
              "leave",
              "openSession",
              "poll",
              "reconfigure",
              "vote"));

  /** Checks a request before it is decoded. */
  void checkSubject(NodeId from, String subject) throws SenderRefusedException {
    boolean allowed =
        subject.equals("join")
            ? mayVote.test(from)
            : MEMBER_SUBJECTS.contains(subject) && member.test(from);
    if (!allowed) {
      throw new SenderRefusedException("%s may not send %s".formatted(from.shortName(), subject));
    }
  }

  /** Checks a decoded request. */
  void check(NodeId from, String subject, Object request) throws SenderRefusedException {
    String claimed = claimed(request);
    if (claimed != null && !claimed.equals(from.toString())) {
      boolean removesDeadVoter =
          request instanceof LeaveRequest && dead.test(NodeId.parse(claimed)) && member.test(from);
      if (!removesDeadVoter) {
        throw new SenderRefusedException(
            "%s may not send %s for %s".formatted(from.shortName(), subject, claimed));
      }
    }
    if (request instanceof CommandRequest command
        && command.operation().id().equals(PolicyReplica.RESTORE)
        && !from.equals(self)) {
      throw new SenderRefusedException(from.shortName() + " may not restore policy");
    }
    if (request instanceof OpenSessionRequest open
        && !open.serviceName().equals(PolicyReplica.NAME)) {
      throw new SenderRefusedException("there is no service " + open.serviceName());
    }
  }

  /** Returns the node on whose behalf the request acts, or null if that is irrelevant. */
  private static @Nullable String claimed(Object request) {
    if (request instanceof AppendRequest append) {
      return append.leader().id();
    }
    if (request instanceof ConfigureRequest configure) {
      return configure.leader().id();
    }
    if (request instanceof InstallRequest install) {
      return install.leader().id();
    }
    if (request instanceof PollRequest poll) {
      return poll.candidate().id();
    }
    if (request instanceof VoteRequest vote) {
      return vote.candidate().id();
    }
    if (request instanceof JoinRequest join) {
      return join.member().memberId().id();
    }
    if (request instanceof LeaveRequest leave) {
      return leave.member().memberId().id();
    }
    if (request instanceof ReconfigureRequest reconfigure) {
      return reconfigure.member().memberId().id();
    }
    return null;
  }
}
