// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.enrollment.SignatureHandover;
import io.rhizome.node.policy.origins.MeshVerifier;
import io.rhizome.node.policy.origins.OperatorStatements;
import io.rhizome.node.policy.origins.OriginSignatures;
import io.rhizome.node.policy.origins.RecoveryCatchUp;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Plays random orders of key changes, leaks, recoveries, restores, bundles and absences, with the
 * product's rules and real signatures, and without IO. The expected operator and models come from
 * the test's own record of what the operator did. {@code -Drhizome.walk.seed=N} plays other orders.
 */
@Tag("slow")
final class CustodyWalkTest {
  private static final long SEED = Long.getLong("rhizome.walk.seed", 1);

  /**
   * Signatures take most of the time, so orders share beginnings: 80 x 5 x 5 orders of 12 steps.
   */
  private static final int[] BRANCHES = {80, 5, 5};

  private static final int[] STEPS = {7, 3, 2};
  private static final String MESH = "mesh";
  private static final int SHIPS = 2;

  private final List<Identity> keys = Stream.generate(Identity::generate).limit(28).toList();
  private final Identity code = Identity.generate();
  private final Identity voter = Identity.generate();
  private final Random random = new Random(SEED);
  private final Map<Step, Integer> played = new EnumMap<>(Step.class);
  private final List<Roster.Entry> founders =
      List.of(SignedMesh.entry("first", keys.get(0)), SignedMesh.entry("code", code));
  private final Founding founding =
      new Founding(
              MESH,
              List.of(
                  SignedMesh.enrollment(EnrollmentKind.NODE, "office", voter),
                  SignedMesh.enrollment(EnrollmentKind.OPERATOR, "first", keys.get(0)),
                  SignedMesh.enrollment(EnrollmentKind.OPERATOR, "code", code)))
          .protectedBy(founders);
  private final Enrollments founded = Enrollments.of(founding.policy());
  private final AtomicLong epochInUse = new AtomicLong();
  private final MeshVerifier verifier =
      new MeshVerifier(MESH, () -> founded, epochInUse::get, (sender, why) -> {});
  private final OriginSignatures signatures = verifier.signatures().orElseThrow();

  private enum Step {
    PUSH,
    ADD_KEY,
    REPLACE,
    LEAK,
    RECOVER,
    BACK_UP,
    RESTORE,
    CONNECT,
    BRIEF_CONTACT,
    WRITE_BUNDLE,
    IMPORT_BUNDLE
  }

  private record Model(Digest id, NodeId signer) {}

  private record Bundle(Node office, NodeId signer) {}

  private record Node(
      PolicyImage policy, RevocationSet set, @Nullable EpochStatement epoch, Enrollments members) {
    long epochNumber() {
      return epoch == null ? 0 : epoch.number();
    }

    long version() {
      return policy.snapshot().version();
    }

    Node with(PolicyImage next, RevocationSet revocations) {
      RevocationSet all = revocations.copy();
      next.origins().values().stream()
          .sorted(Comparator.comparingLong(origin -> origin.proposal().basis()))
          .forEach(all::add);
      return new Node(next, all, epoch, members.after(all.applyTo(next.snapshot())));
    }

    Node in(EpochStatement next) {
      return new Node(policy, set, next, members);
    }
  }

  @Test
  void everyNodeEndsWithTheCurrentOperatorAndItsModelsAndTrustsNoRevokedKey() {
    Fleet fleet = new Fleet(new Node(PolicyImage.EMPTY, RevocationSet.EMPTY, null, founded));
    fleet.commit(founding.proposal(voter, 0, random));

    assertThat(walk(new Fleet(fleet.office), 0)).isEqualTo(2_000);
    assertThat(Step.values()).allSatisfy(step -> assertThat(played.get(step)).isGreaterThan(100));
  }

  private int walk(Fleet start, int level) {
    int orders = 0;
    for (int branch = 0; branch < BRANCHES[level]; branch++) {
      Fleet fleet = start.copy();
      boolean last = level == BRANCHES.length - 1;
      try {
        for (int step = 0; step < STEPS[level]; step++) {
          fleet.play(Step.values()[random.nextInt(Step.values().length)], random.nextInt(SHIPS));
        }
        if (last) {
          fleet.settle();
        }
      } catch (AssertionError | PolicyException | RuntimeException e) {
        throw new AssertionError(
            "-Drhizome.walk.seed=%d, after %s".formatted(SEED, fleet.history), e);
      }
      orders += last ? 1 : walk(fleet, level + 1);
    }
    return orders;
  }

  private Node takeRevocations(Node node, Node from) {
    RevocationSet set = node.set.copy();
    return new RevocationRules(set, node.members)
            .addValid(from.set.origins(), signatures, 0)
            .isEmpty()
        ? node
        : node.with(node.policy, set);
  }

  private Node takePolicy(Node node, Node from) throws PolicyException {
    Node next = node;
    if (from.epoch != null && from.epochNumber() > node.epochNumber()) {
      assertThat(
              OperatorStatements.prove(from.epoch, node.members.trust(), from.policy, signatures))
          .as("the epoch is accepted")
          .isTrue();
      next = node.in(from.epoch);
    }
    epochInUse.set(next.epochNumber());
    return from.version() > next.version()
        ? next.with(verifier.accept(next.policy, from.policy), next.set)
        : next;
  }

  private static boolean opens(Node node, Bundle bundle) {
    Origin enrollment =
        bundle.office.policy.origins().get(EnrollmentKind.OPERATOR.key(bundle.signer));
    return node.members.trust().withEnrollments(enrollment).isOperator(bundle.signer.toString());
  }

  /**
   * An office and its ships. Each holds every model under its first signature, which is the worst
   * case.
   */
  private final class Fleet {
    final List<String> history = new ArrayList<>();
    final List<Node> ships = new ArrayList<>();
    final List<Bundle> bundles = new ArrayList<>();
    final List<Model> models = new ArrayList<>();
    final List<Model> distrusted = new ArrayList<>();
    final List<Identity> revoked = new ArrayList<>();

    /** The keys that the operator has stopped using, and has not revoked yet. */
    final List<Identity> spare = new ArrayList<>();

    Node office;
    Node backup;
    Identity operator = keys.get(0);
    int usedKeys = 1;

    Fleet(Node first) {
      office = first;
      backup = first;
      ships.addAll(Collections.nCopies(SHIPS, first));
    }

    Fleet copy() {
      Fleet copy = new Fleet(office);
      Collections.copy(copy.ships, ships);
      copy.history.addAll(history);
      copy.bundles.addAll(bundles);
      copy.models.addAll(models);
      copy.distrusted.addAll(distrusted);
      copy.revoked.addAll(revoked);
      copy.spare.addAll(spare);
      copy.backup = backup;
      copy.operator = operator;
      copy.usedKeys = usedKeys;
      return copy;
    }

    void play(Step step, int ship) throws PolicyException {
      history.add(step + " " + ship);
      played.merge(step, 1, Integer::sum);
      switch (step) {
        case PUSH -> models.add(newModel(operator));
        case ADD_KEY -> addKey();
        case REPLACE -> {
          addKey();
          revokeSpareKeys();
        }
        case LEAK -> leak(ship);
        case RECOVER -> recover(office.policy, office.epochNumber() + 1);
        case BACK_UP -> backup = office;
        case RESTORE -> restore(ship);
        case CONNECT -> connect(ship);
        case BRIEF_CONTACT ->
            ships.set(
                ship,
                takeRevocations(
                    ships.get(ship), random.nextBoolean() ? office : ships.get(SHIPS - 1 - ship)));
        case WRITE_BUNDLE -> bundles.add(new Bundle(office, operator.nodeId()));
        case IMPORT_BUNDLE -> {
          if (!bundles.isEmpty()) {
            deliver(ship, bundles.get(random.nextInt(bundles.size())));
          }
        }
      }
      OperatorTrust trust = ships.get(ship).members.trust();
      assertThat(models)
          .as("a revocation comes with what it keeps")
          .allMatch(model ->
              !trust.isRevoked(model.signer.toString()) || trust.counts(model.signer, model.id));
    }

    Model newModel(Identity signer) {
      byte[] id = new byte[Digest.BYTES];
      random.nextBytes(id);
      return new Model(Digest.of(id), signer.nodeId());
    }

    void commit(Proposal proposal) {
      PolicyMachine machine = new PolicyMachine(office.policy);
      Decision decision = machine.decide(proposal, 0, verifier);
      assertThat(decision).isInstanceOf(Decision.Commit.class);
      machine.replay(((Decision.Commit) decision).record());
      office = office.with(machine.image(), office.set);
    }

    void commit(Identity signer, List<Change> changes) {
      commit(
          Proposals.sign(
              signer,
              Proof.By.OPERATOR,
              ProposalId.random(random),
              MESH,
              office.version(),
              changes));
    }

    Identity enroll(Identity signer) {
      Identity key = keys.get(usedKeys++);
      commit(
          signer, List.of(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "key-" + usedKeys, key)));
      return key;
    }

    void addKey() {
      spare.add(operator);
      operator = enroll(random.nextInt(4) == 0 ? code : operator);
    }

    void revokeSpareKeys() {
      List<Digest> kept = new ArrayList<>(models.stream().map(Model::id).toList());
      Stream.of(operator, code).forEach(key -> kept.add(SignatureHandover.subjectOf(key.nodeId())));
      Optional.ofNullable(office.epoch)
          .ifPresent(epoch -> kept.add(SignatureHandover.subjectOf(epoch)));
      Collections.shuffle(spare, random);
      for (Identity key : spare) {
        PolicySnapshot policy = office.policy.snapshot();
        commit(
            operator,
            new RevokedBody("old", "", SignatureHandover.sign(key.publicKey(), operator, kept))
                .changes(policy, policy.get("Operator", key.nodeId().toString()).orElseThrow()));
      }
      revoked.addAll(spare);
      spare.clear();
    }

    /**
     * The key enrolls a stranger and signs a model. The operator then confirms only some models.
     */
    void leak(int ship) throws PolicyException {
      spare.add(enroll(operator));
      distrusted.add(newModel(operator));
      if (random.nextBoolean()) {
        connect(ship);
      }
      if (!models.isEmpty() && random.nextBoolean()) {
        distrusted.add(models.remove(0));
      }
      addKey();
      revokeSpareKeys();
    }

    void recover(PolicyImage from, long number) {
      Identity signer = office.members.isOperator(operator.nodeId()) ? operator : code;
      byte[] signed =
          new EpochStatement(MESH, number, voter.nodeId(), signer.nodeId(), Bytes.EMPTY)
              .signedBytes()
              .toArray();
      EpochStatement order =
          new EpochStatement(
              MESH, number, voter.nodeId(), signer.nodeId(), Bytes.of(signer.sign(signed)));
      office =
          office
              .in(order)
              .with(
                  order.begin(office.set.replaceOperators(from), ProposalId.random(random), 0),
                  office.set);
    }

    /** The ship has the newest policy, or only the revocations, if those name the present key. */
    void restore(int ship) throws PolicyException {
      if (!spare.isEmpty()
          || ships.get(ship).epochNumber() < office.epochNumber()
          || random.nextBoolean()) {
        connect(ship);
      }
      Node peer = takeRevocations(ships.get(ship), office);
      office = takeRevocations(backup, peer);
      assertThat(!spare.isEmpty() || office.members.isOperator(operator.nodeId()))
          .as("the restored office learns the key")
          .isTrue();
      epochInUse.set(peer.epochNumber());
      recover(RecoveryCatchUp.merge(office.policy, peer.policy, verifier), peer.epochNumber() + 1);
    }

    void connect(int ship) throws PolicyException {
      Node node = ships.get(ship);
      ships.set(
          ship, takePolicy(random.nextBoolean() ? takeRevocations(node, office) : node, office));
    }

    void deliver(int ship, Bundle bundle) throws PolicyException {
      if (opens(ships.get(ship), bundle)) {
        ships.set(ship, takeRevocations(takePolicy(ships.get(ship), bundle.office), bundle.office));
      }
    }

    /** One ship gets its link back, and the other only a bundle. */
    void settle() throws PolicyException {
      connect(0);
      deliver(1, new Bundle(office, operator.nodeId()));
      List<NodeId> expected =
          Stream.concat(spare.stream(), Stream.of(operator, code))
              .map(Identity::nodeId)
              .sorted()
              .toList();
      for (Node node : List.of(office, ships.get(0), ships.get(1))) {
        OperatorTrust trust = node.members.trust();
        assertThat(node.version()).isEqualTo(office.version());
        assertThat(node.members.operators().stream().map(Roster.Entry::id).toList())
            .isEqualTo(expected);
        assertThat(models).allMatch(model -> trust.counts(model.signer, model.id));
        assertThat(distrusted).noneMatch(model -> trust.counts(model.signer, model.id));
        assertThat(bundles)
            .noneMatch(bundle -> !expected.contains(bundle.signer) && opens(node, bundle));
        assertThat(revoked).allMatch(key -> trust.isRevoked(key.nodeId().toString()));
      }
    }
  }
}
