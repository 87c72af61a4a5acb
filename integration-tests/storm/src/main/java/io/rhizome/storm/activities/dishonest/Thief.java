// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.dishonest;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.FindVotersResponse;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.KeyText;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.node.policy.origins.EnrollmentExchange;
import io.rhizome.storm.agent.TamperHooks;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.VirtualProcess;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Has the key and the code of stolen nodes, and tries to give itself an API key and an operator. It
 * also tries to put back what was changed or deleted.
 */
public final class Thief {
  private static final int DIGEST_BYTES = 32;

  private final World world;
  private final Mesh mesh;
  private final Random random;
  private final KeyText apiKey;
  private final Path operatorKey;
  private final List<Change> wanted;

  public Thief(World world, Mesh mesh, String name) throws IOException {
    this.world = world;
    this.mesh = mesh;
    random = world.random(name);
    apiKey = KeyText.generate(random);
    operatorKey = mesh.operatorKey().resolveSibling(name + ".key");
    Identity operator = Identity.loadOrCreate(operatorKey);
    ApiKey key =
        new ApiKey(
            apiKey.id(),
            name,
            ApiKey.DEFAULT_TENANT,
            Role.CLIENT,
            "",
            ApiKey.NEVER,
            ApiKey.AuthMethod.SECRET,
            ApiKey.sha256(apiKey.secret()));
    wanted =
        List.of(
            Change.put(key.key(), key.body(), Change.ANY),
            Change.put(
                EnrollmentKind.OPERATOR.key(operator.nodeId()),
                EntryBody.of(Roster.Entry.of(name, operator, new TreeMap<>())),
                Change.ANY));
  }

  /** Makes a node log forged proposals, and lie in its policy feed and about the members. */
  public void tamperWith(MeshNode node) {
    TamperHooks.tamper(node.host(), truth -> lie(node, truth));
  }

  /** Makes a node send its followers an empty record in the place of each change. */
  public void withholdAt(MeshNode node) {
    TamperHooks.tamper(
        node.host(),
        truth ->
            truth instanceof ByteString part && isRecord(part)
                ? encode(replace(PolicyCodec.record(part.toByteArray()), List.of(), null))
                : truth);
  }

  public void restore(MeshNode node) {
    TamperHooks.restore(node.host());
  }

  /** Submits a forged proposal from within a node that is ready. */
  public void propose(MeshNode node) {
    VirtualProcess process = node.program().process();
    PolicyStore store = (PolicyStore) TamperHooks.storeOf(process);
    if (store.snapshot().version() > 0) {
      Proposal forged = forge(node, store.image());
      process.run(new Thread(() -> store.propose(forged), "thief"));
    }
  }

  /** Returns whether a node takes the thief's API key. */
  public boolean hasKeyAt(MeshNode node) {
    return mesh.http()
            .get(mesh.url(node, "/v2/models"), apiKey.text(), Duration.ofSeconds(10))
            .status()
        == 200;
  }

  /** Returns whether a node obeys the thief's operator key. */
  public boolean isOperatorAt(MeshNode node) {
    List<String> words =
        List.of("key", "ls", "--node", node.entry(), "--operator-key", operatorKey.toString());
    return new Program(world, Host.current(), words).await(Mesh.COMMAND_LIMIT).succeeded();
  }

  /** Signs with the node's key in either role, or copies the proof of an operator's proposal. */
  private Proposal forge(MeshNode node, PolicyImage policy) {
    Identity stolen;
    try {
      stolen = Identity.load(node.directory().resolve("identity/node.key"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Proposal own =
        Proposals.sign(
            stolen,
            random.nextBoolean() ? Proof.By.NODE : Proof.By.OPERATOR,
            new ProposalId(0, random.nextLong()),
            Enrollments.of(policy.snapshot()).mesh().orElseThrow(),
            policy.snapshot().version(),
            wanted);
    return Stage.pick(policy.origins().values(), random)
        .filter(origin -> random.nextBoolean())
        .map(origin ->
            new Proposal(own.id(), own.mesh(), own.basis(), wanted, origin.proposal().proof()))
        .orElse(own);
  }

  private Object lie(MeshNode node, Object truth) {
    PolicyImage policy = ((PolicyStore) TamperHooks.storeOf(VirtualProcess.current())).image();
    if (policy.snapshot().version() == 0) {
      return truth;
    }
    if (truth instanceof FindVotersResponse answer) {
      world.reached("a dishonest member lies about the members");
      return answer.toBuilder()
          .setEnrollments(ByteString.copyFrom(EnrollmentExchange.encode(withForgery(node, policy))))
          .build();
    }
    ByteString part = (ByteString) truth;
    if (part.size() == DIGEST_BYTES) {
      return part;
    }
    if (isRecord(part)) {
      world.reached("a dishonest voter sends a false record");
      return encode(falseRecord(node, policy, PolicyCodec.record(part.toByteArray())));
    }
    world.reached("a dishonest voter sends a false snapshot");
    return ByteString.copyFrom(
        PolicyCodec.encode(withForgery(node, PolicyCodec.image(part.toByteArray()))));
  }

  /** An image begins with its format, and a record with the first byte of a long. */
  private static boolean isRecord(ByteString part) {
    return part.size() != DIGEST_BYTES && part.byteAt(0) <= 0;
  }

  private PolicyRecord falseRecord(MeshNode node, PolicyImage policy, PolicyRecord real) {
    Optional<PolicyRecord> older = Stage.pick(replacedBefore(real.version(), policy), random);
    int choice = random.nextInt(3);
    if (choice == 0 && older.isPresent()) {
      world.reached("a dishonest voter sends an older record");
      return replace(real, older.get().changes(), older.get().origin());
    }
    if (choice == 1) {
      return replace(real, wanted, new Origin(forge(node, policy), null));
    }
    return replace(real, wanted, real.origin());
  }

  /** Returns the signed records of which a later one, before a version, has undone a change. */
  private static List<PolicyRecord> replacedBefore(long version, PolicyImage policy) {
    List<PolicyRecord> earlier =
        policy.records().stream().filter(record -> record.version() < version).toList();
    List<PolicyRecord> replaced = new ArrayList<>();
    for (int i = 0; i < earlier.size(); i++) {
      Origin origin = earlier.get(i).origin();
      if (origin != null
          && earlier.subList(i + 1, earlier.size()).stream()
              .flatMap(later -> later.changes().stream())
              .anyMatch(change -> origin.change(change.key()).isPresent())
          && !earlier.get(i).changes().isEmpty()) {
        replaced.add(earlier.get(i));
      }
    }
    return replaced;
  }

  private PolicyImage withForgery(MeshNode node, PolicyImage policy) {
    Proposal forged = forge(node, policy);
    PolicyMachine machine = new PolicyMachine(policy);
    machine.replay(
        new PolicyRecord(
            machine.version() + 1,
            forged.id(),
            forged.proof().author(),
            0,
            wanted,
            new Origin(forged, null)));
    return machine.image();
  }

  private static PolicyRecord replace(
      PolicyRecord real, List<Change> changes, @Nullable Origin origin) {
    return new PolicyRecord(
        real.version(), real.id(), real.author(), real.stampMillis(), changes, origin);
  }

  private static ByteString encode(PolicyRecord record) {
    return ByteString.copyFrom(PolicyCodec.encode(record));
  }
}
