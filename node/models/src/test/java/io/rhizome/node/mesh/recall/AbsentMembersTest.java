// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.recall;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.SightingList;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Presence;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.mesh.members.SightingsFile;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three enrolled nodes in virtual time. The third is on a ship, and holds a model. */
class AbsentMembersTest {
  private static final Residency LOGBOOK =
      new Residency("logbook", 3, "ab".repeat(32), Residency.State.READY);
  private static final int SHIP = 2;

  @TempDir Path dir;
  private final List<Roster.Entry> nodes = new ArrayList<>();
  private Enrollments enrolled = Enrollments.NONE;
  private long nowMillis = 1_000_000;

  /** One node's memory, with the gossip that it hears. */
  private final class Observer {
    final NodeId id;
    final SortedMap<NodeId, Member> gossip = new TreeMap<>();
    final Sightings sightings =
        new Sightings(this::view, node -> enrolled.isNode(node), () -> nowMillis);
    final KnownMembers members = new KnownMembers(sightings, () -> enrolled, FarMembers.none());
    final SightingsFile file;

    Observer(int index) {
      id = nodes.get(index).id();
      file = new SightingsFile(StateDirectory.open(dir.resolve("node-" + index)));
      sightings.restore(file.load());
      hear(0, Status.ALIVE, 1);
      hear(1, Status.ALIVE, 1);
    }

    MembershipView view() {
      return new MembershipView(id, gossip.hashCode(), gossip);
    }

    void hear(int index, Status status, long boot, Residency... models) {
      Roster.Entry node = nodes.get(index);
      Endpoint address = new Endpoint(node.name(), 7700);
      NodeState state = new NodeState(address, address, node.labels(), List.of(models));
      gossip.put(node.id(), new Member(node.id(), status, boot << 32, state, -1));
      pass(1);
    }

    void pass(long seconds) {
      sightings.tick();
      nowMillis += 1_000 * seconds;
      sightings.tick();
      file.saveIfDue(sightings.current().values(), nowMillis);
    }

    List<Residency> modelsAway() {
      return new AbsentHolders(sightings).all().map(AbsentHolders.Holding::model).toList();
    }
  }

  @BeforeEach
  void enrollThreeNodes() throws IOException {
    for (String site : List.of("a", "b", "ship")) {
      Identity key = Identity.loadOrCreate(dir.resolve(site + ".key"));
      nodes.add(Roster.Entry.of("node-" + site, key, new TreeMap<>(Map.of("site", site))));
    }
    enrolled = EnrollmentFixtures.of(new Roster(nodes, List.of()));
  }

  private Observer witnessTheLossOfTheShip() {
    Observer witness = new Observer(0);
    witness.hear(SHIP, Status.ALIVE, 1, LOGBOOK);
    witness.hear(SHIP, Status.DEAD, 1, LOGBOOK);
    witness.gossip.remove(nodes.get(SHIP).id());
    witness.pass(86_400);
    return witness;
  }

  private void assertRemembersTheShip(Observer observer, Presence status, long lastSeenMillis) {
    assertThat(observer.members.absent())
        .singleElement()
        .satisfies(ship -> {
          assertThat(ship.name()).isEqualTo("node-ship");
          assertThat(ship.site()).isEqualTo("ship");
          assertThat(ship.lastSeenMillis()).isEqualTo(lastSeenMillis);
        });
    assertThat(observer.members.count(status)).isEqualTo(1);
    assertThat(observer.modelsAway()).containsExactly(LOGBOOK);
  }

  @Test
  void aDeadNodeOutlastsGossipAndARestart() {
    assertRemembersTheShip(witnessTheLossOfTheShip(), Presence.DEAD, 1_003_000);
    assertRemembersTheShip(new Observer(0), Presence.DEAD, 1_003_000);
  }

  @Test
  void aNodeThatDoesNotReturnFromAPowerCutIsAbsentSinceTheLastWrite() {
    Observer before = new Observer(0);
    before.hear(SHIP, Status.ALIVE, 1, LOGBOOK);
    before.pass(3_600);
    long cut = nowMillis;
    nowMillis += 86_400_000;

    assertRemembersTheShip(new Observer(0), Presence.ABSENT, cut);
  }

  @Test
  void aNewcomerLearnsOfItFromAPeerAndThenHardlyAsks() {
    SightingService witness = new SightingService(witnessTheLossOfTheShip().sightings);
    Observer newcomer = new Observer(1);
    List<SightingList> answers = new ArrayList<>();
    SightingInquiry inquiry =
        new SightingInquiry(
            newcomer.id,
            newcomer.members,
            peer -> false,
            (peer, request) -> {
              answers.add(witness.answer(request));
              return CompletableFuture.completedFuture(answers.get(answers.size() - 1));
            });

    for (long second = 0; second < 86_400; second++) {
      inquiry.tick(TimeUnit.SECONDS.toNanos(second));
    }

    assertRemembersTheShip(newcomer, Presence.DEAD, 1_003_000);
    assertThat(answers).hasSizeBetween(2, 15);
    assertThat(answers).filteredOn(answer -> answer.getMembersCount() > 0).hasSize(1);
  }

  @Test
  void aPeersMemoryDoesNotOverrideANodeThatIsPresent() {
    Observer stale = witnessTheLossOfTheShip();
    Observer observer = new Observer(1);
    observer.hear(SHIP, Status.ALIVE, 1);

    assertThat(observer.sightings.merge(stale.sightings.current().values())).isFalse();
    assertThat(observer.members.absent()).isEmpty();
  }

  @Test
  void theModelsOfAStartingNodeAreAwayUntilItAdvertisesThem() {
    Observer observer = witnessTheLossOfTheShip();
    observer.hear(SHIP, Status.ALIVE, 2);
    assertThat(observer.members.absent()).isEmpty();
    assertThat(observer.modelsAway()).containsExactly(LOGBOOK);

    observer.hear(SHIP, Status.ALIVE, 2, LOGBOOK.in(Residency.State.STORED));
    observer.hear(SHIP, Status.ALIVE, 2);
    assertThat(observer.modelsAway()).isEmpty();
  }

  @Test
  void aModelThatDoesNotReturnIsForgottenOnlyIfItsNodeStaysUp() {
    Observer observer = witnessTheLossOfTheShip();
    observer.hear(SHIP, Status.ALIVE, 2);
    observer.hear(SHIP, Status.DEAD, 2);
    observer.pass(3_600);
    assertThat(observer.modelsAway()).containsExactly(LOGBOOK);

    observer.hear(SHIP, Status.ALIVE, 3);
    observer.pass(120);
    assertThat(observer.modelsAway()).isEmpty();
  }

  @Test
  void aRetiredNodeIsForgotten() {
    witnessTheLossOfTheShip();
    enrolled = EnrollmentFixtures.of(new Roster(nodes.subList(0, SHIP), List.of()));
    Observer restarted = new Observer(0);

    assertThat(restarted.members.absent()).isEmpty();
    assertThat(restarted.modelsAway()).isEmpty();
  }

  @Test
  void aDamagedFileLeavesTheNodeListedWithoutItsHistory() throws IOException {
    witnessTheLossOfTheShip();
    Files.writeString(dir.resolve("node-0/members"), "not a list of members");
    Files.deleteIfExists(dir.resolve("node-0/.members.checked"));

    assertThat(new Observer(0).members.absent())
        .extracting(KnownMember::site)
        .containsExactly("ship");
  }

  @Test
  void theModelsOfASleepingComputerWithoutASiteAreNoProblemsOfTheirOwn() {
    Weights weights = Weights.ofDescription(Weights.Source.OLLAMA, "chat");
    Residency chat =
        EngineResidency.of(
            "chat", "", "laptop", EngineModel.named("chat").withOrigin(ModelOrigin.of(weights)));
    Observer observer = new Observer(0);
    observer.hear(SHIP, Status.ALIVE, 1, chat);
    observer.hear(SHIP, Status.DEAD, 1, chat);
    List<KnownMember> atSites = observer.members.all();
    List<KnownMember> atHome = atSites.stream().map(AbsentMembersTest::withoutSite).toList();

    assertThat(AbsenceProblems.of(atHome)).extracting(Problem::kind).containsExactly("node-absent");
    assertThat(AbsenceProblems.of(atSites)).extracting(Problem::kind).contains("model-down");
  }

  @Test
  void aModelOfAnEngineIsNotSaidToNeedAPush() {
    Observer observer = new Observer(0);
    String ofEngine = "656e67696e650000" + "ab".repeat(24);
    Residency chat = new Residency("chat", 1, ofEngine, Residency.State.READY);
    observer.hear(SHIP, Status.ALIVE, 1, chat);
    observer.hear(SHIP, Status.DEAD, 1, chat);

    assertThat(AbsenceProblems.of(observer.members.all()))
        .extracting(Problem::remedy)
        .contains("start one of them, or add the model to the engine of another node");
  }

  @Test
  void aModelIsDownUntilAPresentNodeHasIt() {
    Observer observer = witnessTheLossOfTheShip();
    assertThat(AbsenceProblems.of(observer.members.all()))
        .extracting(Problem::text)
        .containsExactly(
            "node node-ship at site ship is away, last seen 1970-01-01T00:16:43Z; start it, or remove it for good with `rhizome node retire node-ship`",
            "model logbook is down: only absent nodes hold it (node-ship); start one of them, or push the model again");

    observer.hear(1, Status.ALIVE, 1, LOGBOOK);
    assertThat(AbsenceProblems.of(observer.members.all()))
        .extracting(Problem::kind)
        .containsExactly("node-absent");
  }

  @Test
  void anAbsentNodeNamesTheModelsThatOthersOnlyStore() {
    Observer observer = witnessTheLossOfTheShip();

    observer.hear(
        1, Status.ALIVE, 1, new Residency("logbook", 3, "ab".repeat(32), Residency.State.STORED));
    assertThat(AbsenceProblems.of(observer.members.all()).getFirst().text())
        .contains("other nodes only store logbook, so requests may fail");

    observer.hear(1, Status.ALIVE, 1, LOGBOOK);
    assertThat(AbsenceProblems.of(observer.members.all()).getFirst().text())
        .doesNotContain("logbook");
  }

  @Test
  void theAdviceForTheModelOfAPausedNodeIsToResumeIt() {
    Observer observer = new Observer(0);
    Endpoint address = new Endpoint("node-b", 7700);
    NodeState paused =
        new NodeState(
            address,
            address,
            new TreeMap<>(Map.of("name", "node-b", "paused", "true")),
            List.of(new Residency("logbook", 3, "ab".repeat(32), Residency.State.STORED)));
    NodeId id = nodes.get(1).id();
    observer.gossip.put(id, new Member(id, Status.ALIVE, 1, paused, -1));
    MissingModels missing =
        new MissingModels(observer::view, new AbsentHolders(observer.sightings), FarMembers.none());

    assertThat(missing.advice("logbook", 0))
        .isEqualTo("; a paused node has it (node-b), so run `rhizome node resume` there");
  }

  private static KnownMember withoutSite(KnownMember node) {
    SortedMap<String, String> labels = new TreeMap<>(node.labels());
    labels.remove("site");
    return new KnownMember(node.id(), node.present(), node.lastSeenMillis(), labels, node.models());
  }
}
