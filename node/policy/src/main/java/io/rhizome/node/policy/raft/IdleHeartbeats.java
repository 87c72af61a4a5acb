// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer.Role;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.utils.concurrent.Scheduled;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Sends and answers the heartbeats of an idle log on the transport's threads. Such a heartbeat
 * changes nothing on disk, so it needs no thread that may block. Its messages are those of Atomix.
 * Thread-safe.
 *
 * <p>A leader is idle if every member has its whole log and its configuration, and answered the
 * last append. Otherwise, and after any other answer than a plain success, Atomix sends the
 * heartbeat. So it does while the {@link RaftThread} is busy: a voter whose disk hangs still falls
 * silent.
 *
 * <p>An idle leader doubles its interval while {@link VoterProbes#allowSlowHeartbeats} holds. The
 * election time-out stays the same, so a lost leader is replaced no later.
 */
final class IdleHeartbeats implements RaftInterceptor {
  private final Supplier<RaftContext> raft;
  private final RaftThread thread;
  private final VoterTransport transport;
  private final RaftDispatcher.Sender sender;
  private final ContactTracker contacts;
  private final VoterProbes probes;
  private final LongSupplier nanoTime;

  /**
   * Creates the interceptor, which must be the nearest to Atomix.
   *
   * @param raft gives the server, which is created after its interceptors
   * @param sender bypasses the guards, which take each answer for one that Atomix will see
   */
  IdleHeartbeats(
      Supplier<RaftContext> raft,
      VoterTransport transport,
      VoterFailure failure,
      RaftDispatcher.Sender sender,
      ContactTracker contacts,
      VoterProbes probes,
      LongSupplier nanoTime) {
    this.raft = raft;
    this.transport = transport;
    this.sender = sender;
    this.contacts = contacts;
    this.probes = probes;
    this.nanoTime = nanoTime;
    this.thread = new RaftThread("raft-policy", transport, failure, this::lead);
  }

  /** The thread on which the server must run. */
  RaftThread thread() {
    return thread;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(RaftRpc.APPEND, this::receiveAppend);
  }

  private CompletableFuture<AppendResponse> receiveAppend(
      AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    checkGap();
    CompletableFuture<AppendResponse> response =
        thread.tryHere(
            () -> changesNothing(request) ? raft.get().getRaftRole().onAppend(request) : null);
    return response == null ? next.apply(request) : response;
  }

  /** A late heartbeat may be the first sign that a link has become slow. */
  private void checkGap() {
    long allowedNanos = 2 * raft.get().getHeartbeatInterval().toNanos() + VoterProbes.SHORT_NANOS;
    if (contacts.sinceLedNanos() > allowedNanos) {
      probes.hurry();
    }
  }

  /** Returns whether an append only restarts this follower's election timer. */
  private boolean changesNothing(AppendRequest request) {
    RaftContext follower = raft.get();
    RaftMember leader = follower.getLeader();
    long last = follower.getLogWriter().getLastIndex();
    return request.entries().isEmpty()
        && follower.getRole() == Role.FOLLOWER
        && follower.getTerm() == request.term()
        && leader != null
        && leader.memberId().equals(request.leader())
        && request.prevLogIndex() == last
        && follower.getCommitIndex() == last;
  }

  /** Starts the heartbeat timer of a new leader, which is the only periodic task of Atomix. */
  private Scheduled lead(Duration delay, Duration interval, Runnable usualHeartbeat) {
    Leadership leadership = new Leadership(interval, usualHeartbeat);
    leadership.beatAfter(delay);
    return leadership;
  }

  /**
   * The heartbeats of one term. Confined to the {@link RaftThread}, except for {@link #onTimer}.
   */
  private final class Leadership implements Scheduled {
    private final RaftContext leader = raft.get();
    private final Duration interval;
    private final Runnable usualHeartbeat;
    private final Set<MemberId> unanswered = new HashSet<>();
    private boolean ended;

    Leadership(Duration interval, Runnable usualHeartbeat) {
      this.interval = interval;
      this.usualHeartbeat = usualHeartbeat;
    }

    void beatAfter(Duration delay) {
      var _ = transport.schedule(this::onTimer, delay.toNanos());
    }

    private void onTimer() {
      if (!Boolean.TRUE.equals(thread.tryHere(this::beatIfIdle))) {
        thread.execute(this::beatAsUsual);
      }
    }

    private void beatAsUsual() {
      if (!ended) {
        beatAfter(interval);
        usualHeartbeat.run();
      }
    }

    private boolean beatIfIdle() {
      List<RaftMemberContext> members = leader.getCluster().getRemoteMemberStates();
      long last = leader.getLogWriter().getLastIndex();
      if (ended
          || leader.getCommitIndex() != last
          || !members.stream().allMatch(member -> lacksNothing(member, last))) {
        return false;
      }
      boolean slow = unanswered.isEmpty() && probes.allowSlowHeartbeats();
      beatAfter(slow ? interval.multipliedBy(2) : interval);
      for (RaftMemberContext member : members) {
        if (member.canHeartbeat() && unanswered.add(member.getMember().memberId())) {
          send(member, last);
        }
      }
      return true;
    }

    private boolean lacksNothing(RaftMemberContext member, long last) {
      Snapshot snapshot = leader.getSnapshotStore().getCurrentSnapshot();
      return member.getMatchIndex() == last
          && member.getFailureCount() == 0
          && member.getConfigTerm() >= leader.getTerm()
          && member.getConfigIndex() >= leader.getCluster().getConfiguration().index()
          && (snapshot == null
              || snapshot.index() < last
              || member.getSnapshotIndex() >= snapshot.index());
    }

    private void send(RaftMemberContext member, long last) {
      MemberId to = member.getMember().memberId();
      AppendRequest heartbeat = CommitNotice.emptyAppendAfter(leader, last);
      long sentNanos = nanoTime.getAsLong();
      var _ =
          sender
              .send(to, RaftRpc.APPEND.subject(), heartbeat)
              .whenComplete((answer, error) -> {
                boolean followed =
                    answer instanceof AppendResponse response
                        && response.status() == RaftResponse.Status.OK
                        && response.succeeded()
                        && response.term() == heartbeat.term();
                if (followed) {
                  contacts.onFollowed(to, sentNanos);
                }
                if (!followed || nanoTime.getAsLong() - sentNanos > VoterProbes.SHORT_NANOS) {
                  probes.hurry();
                }
                thread.executeLight(() -> onAnswer(member, followed));
              });
    }

    /** Keeps the counts from which Atomix concludes that it has lost its majority. */
    private void onAnswer(RaftMemberContext member, boolean followed) {
      unanswered.remove(member.getMember().memberId());
      if (ended) {
        return;
      }
      if (followed) {
        member.setResponseTime(System.currentTimeMillis());
      } else {
        member.incrementFailureCount();
        thread.execute(usualHeartbeat);
      }
    }

    @Override
    public void cancel() {
      ended = true;
    }
  }
}
