// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FindVotersRequest;
import io.rhizome.mesh.v1.FindVotersResponse;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.mesh.v1.SignedVoterListSet;
import io.rhizome.node.base.runtime.BackgroundTask;
import io.rhizome.node.base.runtime.SlowingSchedule;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.enrollment.VotingRights;
import io.rhizome.node.policy.origins.EnrollmentExchange;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.protocol.previous.PreviousMessages;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a node find the present voters, also if it knows none of them as a member.
 *
 * <p>While policy is confirmed, the node collects its voters' {@link SignedVoterLists} after each
 * change of them. While it is overdue, the node asks any member and any lead for theirs. It
 * believes the voters that signed lists lead to, and takes the enrollments from one of them, so
 * that it can talk to them all.
 *
 * <p>Voters that return after a recovery confirm each other's outdated policy, and may not know the
 * present members. So a leader also exchanges epochs with the addresses of absent members.
 *
 * <p>Thread-safe; does not block.
 */
public final class VoterSearch {
  private static final Logger log = LoggerFactory.getLogger(VoterSearch.class);
  private static final StateFormat<SignedVoterListSet> FILE =
      StateFormat.fetched(NodeFiles.codecOf(SignedVoterListSet.parser()));

  /** Longer than an election, and than a follower takes to try each voter that it knows. */
  private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Backoff PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(2), TimeUnit.SECONDS.toNanos(20));

  /** The longest pause bounds the time for which a mesh stays split after a recovery. */
  private static final Backoff EPOCH_PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(2), TimeUnit.SECONDS.toNanos(30));

  private static final int MEMBERS_AT_ONCE = 2;
  private static final int MAX_VOTERS = 16;

  private final Identity self;
  private final PolicyEnrolledMembers enrolled;
  private final EnrollmentExchange enrollments;
  private final Epochs epochs;
  private final Revocations revocations;
  private final VotingRights rights;
  private final Ports ports;
  private final StateFile<SignedVoterListSet> file;
  private final SignedVoterLists voterLists;
  private final BackgroundTask saving;
  private final SlowingSchedule collecting = new SlowingSchedule();
  private final SlowingSchedule proving = new SlowingSchedule();

  /** The believed voters that this node's store does not know. */
  private final Set<NodeId> found = new TreeSet<>();

  private volatile SignedVoterListSet saved;
  private List<NodeId> voters = List.of();
  private List<NodeId> formerVoters = List.of();
  private long nextNanos;
  private long pauseNanos;
  private long epochAskedNanos;
  private long epochPauseNanos;
  private int turn;
  private String unproven = "";

  /**
   * The parts of the node that the search uses. None may block.
   *
   * @param leads gives addresses at which members that are out of contact may be
   * @param referral receives voters that are usable members, and that the store should try
   * @param revoked receives a report that this node is revoked, if it is believed
   * @param blocking runs what follows an answer, and writes the file
   */
  public record Ports(
      Supplier<PolicyStatus> status,
      Supplier<MembershipView> membership,
      Supplier<List<Endpoint>> leads,
      PeerCalls members,
      AddressCalls addresses,
      Consumer<List<NodeId>> referral,
      Consumer<String> revoked,
      Executor blocking) {}

  /** Reads the stored signed lists. Blocks on disk. */
  public VoterSearch(
      Identity self,
      String mesh,
      PolicyEnrolledMembers enrolled,
      EnrollmentExchange enrollments,
      Epochs epochs,
      Revocations revocations,
      StateDirectory state,
      Ports ports,
      long nowNanos) {
    this.self = self;
    this.enrolled = enrolled;
    this.enrollments = enrollments;
    this.epochs = epochs;
    this.revocations = revocations;
    rights = new VotingRights(enrolled::current, epochs::current);
    this.ports = ports;
    file = state.in("policy").file("warrants", FILE);
    saved = file.read().orElse(SignedVoterListSet.getDefaultInstance());
    voterLists = new SignedVoterLists(mesh, epochs::label, saved);
    saving = new BackgroundTask(ports.blocking(), this::save);
    nextNanos = nowNanos + OVERDUE_NANOS;
  }

  /** Call it every few seconds. */
  public synchronized void tick(long nowNanos) {
    PolicyStatus status = ports.status().get();
    if (status.overdueNanos() < OVERDUE_NANOS) {
      found.clear();
      pauseNanos = 0;
      nextNanos = nowNanos;
      collect(nowNanos, status.voters());
      seekProof(nowNanos);
      if (status.role() == PolicyStatus.Role.LEADER) {
        exchangeEpochs(nowNanos);
      }
    } else {
      search(nowNanos);
      found.removeAll(status.voters());
      List<NodeId> usable = usableMembers().stream().filter(found::contains).toList();
      if (!usable.isEmpty()) {
        ports.referral().accept(usable);
      }
    }
    if (!voterLists.all().equals(saved)) {
      saving.start();
    }
  }

  private void collect(long nowNanos, List<NodeId> now) {
    if (!now.equals(voters)) {
      formerVoters = voters;
      voters = now;
      collecting.restart();
    }
    voterLists.sign(self, now);
    if (!collecting.isDue(nowNanos)) {
      return;
    }
    collecting.onAttempt(nowNanos);
    Set<NodeId> expected = new TreeSet<>(now);
    Stream.concat(now.stream(), formerVoters.stream())
        .distinct()
        .filter(
            voter -> !voter.equals(self.nodeId()) && !voterLists.namedBy(voter).equals(expected))
        .forEach(voter -> askMember(voter, false));
  }

  /** Outdated voters confirm each other, so a node that has heard of a recovery must ask itself. */
  private void seekProof(long nowNanos) {
    if (unproven.isEmpty()) {
      proving.restart();
    }
    unproven = epochs.unproven();
    if (!unproven.isEmpty() && proving.isDue(nowNanos)) {
      proving.onAttempt(nowNanos);
      askSomeMembers();
    }
  }

  private void askSomeMembers() {
    List<NodeId> members = usableMembers();
    for (int i = 0; i < Math.min(MEMBERS_AT_ONCE, members.size()); i++) {
      askMember(members.get(Math.floorMod(turn++, members.size())), false);
    }
  }

  private void exchangeEpochs(long nowNanos) {
    List<Endpoint> present =
        ports.membership().get().members().values().stream()
            .filter(member -> member.status().usable())
            .map(member -> member.state().mesh())
            .toList();
    if (present.size() >= enrolled.current().nodes().size()) {
      epochPauseNanos = 0;
    } else if (epochPauseNanos == 0 || nowNanos - epochAskedNanos >= epochPauseNanos) {
      epochAskedNanos = nowNanos;
      epochPauseNanos = EPOCH_PAUSE_NANOS.next(epochPauseNanos);
      ports.leads().get().stream()
          .filter(lead -> !present.contains(lead))
          .forEach(lead -> askAt(lead, false));
    }
  }

  private void search(long nowNanos) {
    if (nowNanos - nextNanos < 0) {
      return;
    }
    pauseNanos = PAUSE_NANOS.next(pauseNanos);
    nextNanos = nowNanos + pauseNanos;
    askSomeMembers();
    ports.leads().get().forEach(lead -> askAt(lead, false));
  }

  private List<NodeId> usableMembers() {
    return ports.membership().get().members().values().stream()
        .filter(member -> member.status().usable() && !member.id().equals(self.nodeId()))
        .map(Member::id)
        .toList();
  }

  private FindVotersRequest request(boolean withEnrollments) {
    return PreviousMessages.findVotersRequest()
        .setEpoch(epoch())
        .setEnrollmentsAfter(
            withEnrollments ? Math.max(1, enrolled.current().policy().version()) : 0)
        .build();
  }

  private void askMember(NodeId member, boolean withEnrollments) {
    CallOptions options =
        PeerCalls.within(AddressCalls.CALL_TIME)
            .withMaxInboundMessageSize(AddressCalls.MAX_MESSAGE_BYTES);
    handle(
        ports
            .members()
            .call(member, JoinServiceGrpc.getFindVotersMethod(), request(withEnrollments), options)
            .thenApply(answer -> new AddressCalls.Answer<>(member, answer)),
        withEnrollments);
  }

  private void askAt(Endpoint address, boolean withEnrollments) {
    handle(
        ports
            .addresses()
            .call(address, JoinServiceGrpc.getFindVotersMethod(), request(withEnrollments)),
        withEnrollments);
  }

  private void handle(
      CompletableFuture<AddressCalls.Answer<FindVotersResponse>> call, boolean withEnrollments) {
    var _ =
        call.thenAcceptAsync(
                answer -> onAnswer(answer.peer(), answer.message(), withEnrollments),
                ports.blocking())
            .exceptionally(failure -> {
              // The node is away, or its answer is malformed.
              log.debug("a node named no voters: {}", failure.getMessage());
              return null;
            });
  }

  private void onAnswer(NodeId peer, FindVotersResponse answer, boolean withEnrollments) {
    Epochs.Standing standing =
        epochs.learnEpoch(
            answer.getEpoch().toByteArray(),
            epoch -> enrollments.proves(answer.getOperators().toByteArray(), epoch));
    if (!answer.getRevocation().isEmpty() && enrolled.current().isProtected()) {
      revocations
          .verifyReport(self.nodeId(), answer.getSignedRevocation().toByteArray())
          .ifPresent(ports.revoked());
      return;
    }
    if (standing != Epochs.Standing.SAME) {
      return;
    }
    PolicyStatus status = ports.status().get();
    Enrollments known = enrolled.current();
    boolean fromVoter =
        status.voters().contains(peer) && known.isNode(peer) && rights.accepts(peer);
    boolean took = true;
    while (took) {
      // A voter also passes on the signed lists of its predecessors, which other nodes may need.
      Set<NodeId> trusted = trusted(status, known);
      took =
          voterLists.merge(
              answer.getVoterLists(),
              signer -> fromVoter || (trusted.contains(signer) && known.revoked(signer).isEmpty()));
    }
    if (status.overdueNanos() < OVERDUE_NANOS) {
      return;
    }
    if (!answer.getRevocation().isEmpty() && known.isNode(peer)) {
      ports.revoked().accept(answer.getRevocation());
      return;
    }
    Set<NodeId> trusted = trusted(status, known);
    boolean believed =
        (trusted.contains(peer) && known.revoked(peer).isEmpty())
            || (known.isNode(peer) && hasLostTrail(status, known));
    if (believed && !answer.getEnrollments().isEmpty()) {
      // The enrollments may end the votes of all known voters. After a restart, only signed lists
      // lead
      // on.
      save();
      enrollments.adopt(peer, answer.getEnrollments().toByteArray());
    }
    for (JoinSeed named : answer.getVotersList().stream().limit(MAX_VOTERS).toList()) {
      NodeId voter = NodeId.of(named.getNode().toByteArray());
      if ((believed || trusted.contains(voter)) && enrolled.current().revoked(voter).isEmpty()) {
        onFound(voter);
        if (!withEnrollments && !enrolled.isNode(voter)) {
          if (believed && enrolled.isNode(peer)) {
            askMember(peer, true);
          }
          if (!named.getAddress().isEmpty()) {
            askAt(Endpoint.parse(named.getAddress()), true);
          }
        }
      }
    }
  }

  /**
   * Returns whether a voter's revocation has come before its last signed list, which this node then
   * refuses. Any member may name the voters instead, because their policy is verified.
   */
  private static boolean hasLostTrail(PolicyStatus status, Enrollments known) {
    return known.isProtected()
        && status.voters().stream().anyMatch(voter -> known.revoked(voter).isPresent());
  }

  private Set<NodeId> trusted(PolicyStatus status, Enrollments known) {
    return voterLists.trusted(
        status.voters(), known::isNode, id -> known.revoked(id).isPresent(), rights::accepts);
  }

  private synchronized void onFound(NodeId voter) {
    found.add(voter);
  }

  /** Takes a peer's word that this node is revoked. In a protected mesh, asks it for the proof. */
  public void onCalledRevoked(Endpoint peer, String why) {
    if (enrolled.current().isProtected()) {
      askAt(peer, false);
    } else {
      ports.revoked().accept(why);
    }
  }

  /** Answers a revoked node. Without the epoch, a former voter would serve on. */
  FindVotersResponse answerRevoked(NodeId caller, String why) {
    return FindVotersResponse.newBuilder()
        .setEpoch(epoch())
        .setRevocation(why)
        .setSignedRevocation(
            revocations.proofFor(caller).map(ByteString::copyFrom).orElse(ByteString.EMPTY))
        .build();
  }

  EnrollmentExchange enrollments() {
    return enrollments;
  }

  /** The newest epoch, encoded; empty before the first recovery. */
  ByteString epoch() {
    return ByteString.copyFrom(epochs.encoded());
  }

  /** Answers an enrolled node. */
  FindVotersResponse answer(NodeId caller, FindVotersRequest request) {
    if (!request.getEpoch().equals(epoch())) {
      ports.blocking().execute(() -> epochs.learnEpoch(request.getEpoch().toByteArray()));
    }
    PolicyStatus status = ports.status().get();
    if (status.overdueNanos() < OVERDUE_NANOS) {
      voterLists.sign(self, status.voters());
    }
    FindVotersResponse.Builder answer =
        FindVotersResponse.newBuilder().setVoterLists(voterLists.all()).setEpoch(epoch());
    if (!epoch().isEmpty() && !request.getEpoch().equals(epoch())) {
      answer.setOperators(ByteString.copyFrom(enrollments.encodeOperators()));
    }
    MembershipView view = ports.membership().get();
    for (NodeId voter : status.voters()) {
      answer
          .addVotersBuilder()
          .setNode(ByteString.copyFrom(voter.bytes()))
          .setAddress(
              view.member(voter).map(member -> member.state().mesh().toString()).orElse(""));
    }
    Enrollments now = enrolled.current();
    if (request.getEnrollmentsAfter() > 0
        && now.policy().version() > request.getEnrollmentsAfter()) {
      answer.setEnrollments(ByteString.copyFrom(enrollments.encode(caller)));
    }
    return answer.build();
  }

  private void save() {
    synchronized (file) {
      SignedVoterListSet all = voterLists.all();
      if (!all.equals(saved)) {
        saved = all;
        file.writeEventually(all);
      }
    }
  }
}
