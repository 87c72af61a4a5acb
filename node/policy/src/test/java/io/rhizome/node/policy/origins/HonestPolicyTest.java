// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import static io.rhizome.node.policy.enrollment.EnrollmentKind.NODE;
import static io.rhizome.node.policy.enrollment.EnrollmentKind.OPERATOR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.Origins;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.enrollment.MeshKeyBody;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import io.rhizome.node.policy.enrollment.TokenKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node accepts whatever honest voters have decided, however many versions it has missed. */
class HonestPolicyTest {
  private static final ResourceKey ROUTE = new ResourceKey("Route", "private");

  @TempDir Path dir;
  private SignedMesh mesh;
  private Identity operator;
  private final List<Identity> nodes = new ArrayList<>();
  private final List<TokenKey> tokens = new ArrayList<>();

  @BeforeEach
  void found() throws IOException {
    mesh = new SignedMesh(dir, true);
    operator = mesh.operator;
    nodes.add(mesh.second);
  }

  private void commit(Change... changes) {
    mesh.commit(mesh.sign(operator, Proof.By.OPERATOR, List.of(changes)));
  }

  private void endorse(Resource resource) {
    commit(
        Change.put(Origin.ENDORSEMENT, "{}", Change.ANY),
        Change.put(resource.key(), resource.body(), resource.version()));
  }

  private void protect() {
    commit(
        Change.put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random(), Change.ANY),
        Change.put(
            PolicySnapshot.PROTECTION,
            ProtectionBody.of(Enrollments.of(mesh.store.snapshot()).operators()).text(),
            Change.ABSENT));
  }

  private void changeAtRandom(Random random, int step) {
    PolicySnapshot now = mesh.store.snapshot();
    ResourceKey document = new ResourceKey("Route", "r" + random.nextInt(3));
    int choice = random.nextInt(11);
    if (choice <= 1 && !tokens.isEmpty()) {
      mesh.commit(mesh.join(tokens.get(random.nextInt(tokens.size())), "n" + step));
      nodes.add(mesh.identity("n" + step));
    } else if (choice <= 2) {
      tokens.add(mesh.token(operator, 100));
    } else if (choice == 3 && !nodes.isEmpty()) {
      mesh.commit(
          mesh.succession(nodes.remove(random.nextInt(nodes.size())), mesh.identity("n" + step)));
      nodes.add(mesh.identity("n" + step));
    } else if (choice == 4 && nodes.size() > 1) {
      Identity node = nodes.remove(random.nextInt(nodes.size()));
      var _ =
          random.nextBoolean()
              ? mesh.commit(mesh.departure(node))
              : mesh.revoke(operator, NODE, node);
    } else if (choice == 5 && tokens.size() > 1) {
      commit(Change.delete(EnrollmentKind.TOKEN.key(tokens.remove(0).id()), Change.ANY));
    } else if (choice == 6) {
      Identity next = mesh.identity("o" + step);
      commit(SignedMesh.enrollment(OPERATOR, "o" + step, next));
      mesh.revoke(random.nextBoolean() ? next : operator, OPERATOR, operator);
      operator = next;
      tokens.clear();
    } else if (choice == 7) {
      endorse(List.copyOf(now.resources().values()).get(random.nextInt(now.resources().size())));
    } else if (choice == 8 && !nodes.isEmpty()) {
      commit(Change.put(NodeCertificate.key(nodes.get(0).nodeId()), "{}", Change.ANY));
    } else {
      commit(
          choice == 9 && now.resources().containsKey(document)
              ? Change.delete(document, Change.ANY)
              : Change.put(document, "{\"step\":" + step + "}", Change.ANY));
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void anyLaterStateIsAcceptedWholeOrAsAnExcerpt(long seed) throws IOException {
    Random random = new Random(seed);
    List<PolicyImage> states = new ArrayList<>(List.of(PolicyImage.EMPTY, mesh.store.image()));
    for (int step = 0; step < 50; step++) {
      changeAtRandom(random, step);
      states.add(mesh.store.image());
    }
    PolicyExcerpt excerpt = new PolicyExcerpt(mesh.first.nodeId());

    for (int from = 0; from < states.size(); from++) {
      for (int to = from + 1; to < states.size(); to += 1 + random.nextInt(6)) {
        PolicyImage held =
            from > 0 && random.nextBoolean() ? excerpt.of(states.get(from)) : states.get(from);
        PolicyImage next = random.nextBoolean() ? excerpt.of(states.get(to)) : states.get(to);
        assertThatCode(() -> mesh.verifier.checkReceived(held, next))
            .as("seed %d, %d to %d", seed, from, to)
            .doesNotThrowAnyException();
        assertThatCode(() -> mesh.verifier.checkEnrollments(held, next))
            .as("seed %d, %d to %d", seed, from, to)
            .doesNotThrowAnyException();
      }
    }
    PolicyImage last = mesh.store.image();
    PolicyMachine whole = new PolicyMachine(states.get(1));
    PolicyMachine leaf = new PolicyMachine(excerpt.of(states.get(1)));
    for (PolicyRecord record : last.records().subList(1, last.records().size())) {
      PolicyImage before = leaf.image();
      whole.replay(PolicyCodec.record(PolicyCodec.encode(record)));
      leaf.replay(PolicyCodec.record(PolicyCodec.encode(excerpt.of(record))));
      assertThatCode(() -> mesh.verifier.checkReceived(before, leaf.image()))
          .doesNotThrowAnyException();
    }
    assertThat(whole.image())
        .isEqualTo(last)
        .isEqualTo(PolicyCodec.image(PolicyCodec.encode(last)));
    assertThat(leaf.image().origins()).isEqualTo(excerpt.of(last).origins());
    assertThat(leaf.snapshot().digest()).isEqualTo(excerpt.of(last).snapshot().digest());
  }

  @Test
  void anOlderMeshIsProtectedOnceEveryResourceIsSignedAndNoneChanges() throws IOException {
    mesh = new SignedMesh(Files.createDirectory(dir.resolve("older")), false);
    operator = mesh.operator;
    mesh.commit(mesh.join(mesh.token(operator, 2), "ship"));
    PolicyImage before = mesh.put(ROUTE, "{}");
    assertThat(PolicyCodec.encode(before)[0]).as("the format of 0.4").isEqualTo((byte) 1);
    before.snapshot().resources().values().forEach(this::endorse);
    assertThat(mesh.store.snapshot().resources()).isEqualTo(before.snapshot().resources());

    mesh.put(ROUTE, "{\"later\":true}");
    assertThatThrownBy(this::protect).hasMessageContaining("Route/private: nobody has signed it");
    endorse(mesh.resource(ROUTE));
    protect();

    assertThat(mesh.store.snapshot().isProtected()).isTrue();
    assertThatCode(() -> mesh.verifier.accept(before, mesh.store.image()))
        .doesNotThrowAnyException();
    assertThatThrownBy(this::protect).hasMessageContaining("protected once");
  }

  @Test
  void aFounderThatHasOnlyItsRosterTakesAProtectionThatItsOperatorSignedLater() throws IOException {
    mesh = new SignedMesh(Files.createDirectory(dir.resolve("older")), false);
    operator = mesh.operator;
    Founding founding =
        new Founding(mesh.id, mesh.store.image().records().get(0).changes())
            .protectedBy(List.of(SignedMesh.entry("operator", operator)));
    Enrollments fromRoster = Enrollments.of(founding.policy());
    MeshVerifier late = new MeshVerifier(mesh.id, () -> fromRoster, () -> 0, (sender, why) -> {});
    assertThat(fromRoster.isUpgradeFinished()).isFalse();
    assertThatThrownBy(() -> late.checkReceived(PolicyImage.EMPTY, mesh.store.image()))
        .hasMessageContaining("this policy is not");

    mesh.store.snapshot().resources().values().forEach(this::endorse);
    protect();

    assertThatCode(() -> late.checkReceived(PolicyImage.EMPTY, mesh.store.image()))
        .doesNotThrowAnyException();
  }

  @Test
  void aFounderWhoseRosterHasLostItsCommentsIsToldTheLineThatMendsIt() throws IOException {
    Path older = Files.createDirectory(dir.resolve("older"));
    mesh = SignedMesh.ofLastRelease(older);
    Path roster = older.resolve(Roster.FILE);
    Files.writeString(roster, Files.readString(roster).replaceAll("#.*\n", ""));
    assertThatThrownBy(() -> verifyAsFounder(older))
        .hasMessageContaining("add the line `# protect: true`");

    Files.writeString(roster, Files.readString(roster) + "# protect: true\n");
    assertThatCode(() -> verifyAsFounder(older)).doesNotThrowAnyException();
  }

  private void verifyAsFounder(Path files) throws IOException, PolicyException {
    Roster roster = Roster.load(files.resolve(Roster.FILE));
    Founding founding =
        Founding.of(roster, MeshKey.load(files.resolve("mesh.key")))
            .protectedBy(roster.operators());
    Enrollments known = Enrollments.of(founding.policy());
    new MeshVerifier(mesh.id, () -> known, () -> 0, (sender, why) -> {})
        .checkReceived(PolicyImage.EMPTY, mesh.store.image());
  }

  @Test
  void anEndorsementThatWouldChangeAResourceIsRefused() throws IOException {
    mesh.put(ROUTE, "{}");

    assertThatThrownBy(() -> endorse(new Resource(ROUTE, 2, "{\"other\":1}", "", 0)))
        .hasMessageContaining("as they are");
  }

  @Test
  void ofTwoChangesMadeAtOneVersionTheSecondMustLookAgain() throws IOException {
    Proposal second = mesh.byOperator(Change.put(ROUTE, "{\"second\":true}", Change.ANY));
    mesh.put(ROUTE, "{}");

    assertThatThrownBy(() -> mesh.commit(second)).hasMessageContaining("look again");
  }

  @Test
  void aNodeThatMissedMoreDeletionsThanAreKeptStillCatchesUp() throws IOException {
    PolicyImage away = mesh.put(ROUTE, "{}");
    PolicyImage sawDeletion = mesh.delete(ROUTE);
    for (int batch = 0; batch <= PolicyLimits.MAX_TOMBSTONES / PolicyLimits.MAX_CHANGES; batch++) {
      String prefix = "r" + batch + "-";
      List<ResourceKey> keys =
          IntStream.range(0, PolicyLimits.MAX_CHANGES)
              .mapToObj(i -> new ResourceKey("Route", prefix + i))
              .toList();
      commit(keys.stream().map(key -> Change.put(key, "{}", Change.ABSENT)).toArray(Change[]::new));
      commit(keys.stream().map(key -> Change.delete(key, Change.ANY)).toArray(Change[]::new));
    }
    PolicyImage now = mesh.store.image().select(key -> true);

    assertThat(Origins.tombstones(now, "Route")).hasSize(PolicyLimits.MAX_TOMBSTONES);
    assertThat(now.origins()).doesNotContainKey(ROUTE);
    assertThatCode(() -> mesh.verifier.checkReceived(away, now)).doesNotThrowAnyException();
    assertThatCode(() -> mesh.verifier.checkReceived(sawDeletion, now)).doesNotThrowAnyException();
  }
}
