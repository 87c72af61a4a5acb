// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.Handovers;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.enrollment.SignatureHandover;
import io.rhizome.store.Digest;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome operator replace}: enrolls a new key, and revokes the caller's with a handover.
 * The new key waits in a file of its own until the last step, so a repeated command continues with
 * it.
 */
@Command(
    name = "replace",
    description = {
      "Replace your key with a new one in the same file. Lists what that affects, and asks. Safe to rerun.",
      "Models, releases and tokens stay valid, also at sites that are away. With --leaked, only those that you name do."
    })
final class OperatorReplaceCommand implements Callable<Integer> {
  /** Nodes learn of the new key within seconds. */
  private static final int SIGNING_ATTEMPTS = 3;

  /** A thief may enroll further operators while the command revokes the known ones. */
  private static final int MAX_SWEEPS = 8;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "NAME", description = "The name of the new key, as audit shows it.")
  String name = "";

  @Option(
      names = "--leaked",
      description =
          "Somebody else may have used the key. Invalidates its models, releases and tokens, and revokes the operators that it may have enrolled.")
  boolean leaked;

  @Option(
      names = "--keep",
      paramLabel = "WHAT",
      split = ",",
      description =
          "With --leaked: what you trust, as MODEL, MODEL:VERSION, a manifest's id, Operator/NAME or Token/ID. Repeatable.")
  List<String> keep = new ArrayList<>();

  @Option(names = "--dry-run", description = "List what would be affected, and change nothing.")
  boolean dryRun;

  @Option(names = "--yes", description = "Replace the key without asking.")
  boolean yes;

  private final Set<Digest> keptManifests = new LinkedHashSet<>();
  private final Set<ResourceKey> keptGrants = new TreeSet<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!leaked && !keep.isEmpty()) {
      throw new ConfigException("--keep needs --leaked; a routine replacement keeps everything");
    }
    Identity old = policy.node.operator.load();
    String oldId = old.nodeId().toString();
    Path file = policy.node.operator.file().toRealPath();
    Path draft = file.resolveSibling(file.getFileName() + ".next");
    boolean resumed = resume(old, draft);
    MeshSignatures found;
    try (PolicyView view = policy.openWithMakers(false)) {
      PolicyNames names = new PolicyNames(view);
      if (!resumed && names.name(EnrollmentKind.OPERATOR.key(oldId)).equals(name)) {
        return finish(
            old,
            "is the key in %s already, and nothing has changed; to replace it, give another name"
                .formatted(file),
            view.snapshot().version());
      }
      if (!resumed
          && (name.equals(RecoveryCode.OPERATOR)
              || !names.present(EnrollmentKind.OPERATOR.text(), name).isEmpty())) {
        throw new ConfigException(
            "the name '%s' is another operator's; choose another".formatted(name));
      }
      Change unusedCheckOfName = enrollment(old);
      found = plan(view, names, oldId);
      if (dryRun) {
        return finish(old, "would replace your key", view.snapshot().version());
      }
      if (!yes && !Terminal.confirms("replace the key?")) {
        throw new ConfigException("nothing was changed; confirm at a terminal, or pass --yes");
      }
      if (!resumed) {
        view.propose(List.of(enrollment(Identity.loadOrCreate(draft))));
      }
    }
    Identity next = Identity.load(draft);
    policy.node.operator.signWith(next);
    keptGrants.add(EnrollmentKind.OPERATOR.key(next.nodeId()));
    if (leaked) {
      revoke(oldId);
    }
    signAgain(found, oldId, next);
    long version = endOldKey(oldId);
    DirectoryEntries.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    return finish(
        next,
        "has replaced your key, in %s; renew your copies of that file, and your backups"
            .formatted(file),
        version);
  }

  /** Signs with the new key if an interrupted command has enrolled it. */
  private boolean resume(Identity old, Path draft) throws IOException {
    if (!Files.exists(draft)) {
      return false;
    }
    Identity next = Identity.load(draft);
    policy.node.operator.signWith(next);
    try (PolicyView view = policy.openExcerpt()) {
      if (view.find(EnrollmentKind.OPERATOR.key(next.nodeId())).isPresent()) {
        keptGrants.add(EnrollmentKind.OPERATOR.key(next.nodeId()));
        return true;
      }
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
    }
    policy.node.operator.signWith(old);
    return false;
  }

  private Change enrollment(Identity key) {
    try {
      return Change.put(
          EnrollmentKind.OPERATOR.key(key.nodeId()),
          EntryBody.of(Roster.Entry.of(name, key, new TreeMap<>())),
          Change.ABSENT);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Decides and prints what is kept. Returns the signatures of the nodes that answer. */
  private MeshSignatures plan(PolicyView view, PolicyNames names, String oldId) throws IOException {
    List<NodeInfo> nodes = view.requireNodes();
    Identity signer = policy.node.operator.load();
    MeshSignatures found = MeshSignatures.askWithReleases(policy.node, signer, nodes);
    KnownVersions known = KnownVersions.of(view.snapshot(), nodes, found);
    Map<String, PublicKey> keys = names.operatorKeys();
    List<Digest> verified = found.ids(each -> MeshSignatures.isValid(each, keys));
    if (leaked) {
      keep.forEach(text -> addKept(text, view, names, known));
    } else {
      keptManifests.addAll(known.keptAsRoutine(verified));
      keptManifests.addAll(Handovers.stillKept(view.snapshot()));
      RevocationEffects.grantsOf(oldId::equals, view).forEach(grant -> keptGrants.add(grant.key()));
      List<Digest> needed = known.unseen().stream().map(MeshSignatures::idOf).toList();
      int room =
          SignatureHandover.MAX_KEPT
              - view.snapshot().list(EnrollmentKind.OPERATOR.text()).size()
              - 1;
      if (needed.size() > room) {
        throw new ConfigException(
            "absent nodes would lose models or a release, because they hold %d versions, and a revocation keeps %d; wait for them to return"
                .formatted(needed.size(), room));
      }
    }
    Set<String> leaving = leaving(view, oldId);
    leaving.forEach(id ->
        say(
            "revokes %s, with its sign-ins"
                .formatted(names.text(EnrollmentKind.OPERATOR.key(id)))));
    List<Digest> affected = found.ids(each -> isAffected(each, view, leaving));
    known.all().stream()
        .filter(
            each -> known.unseen().contains(each) || affected.contains(MeshSignatures.idOf(each)))
        .forEach(each ->
            say(
                keptManifests.contains(MeshSignatures.idOf(each))
                    ? "keeps " + KnownVersions.describe(each, verified, nodes)
                    : "ends this key's signature of %s: it runs on where it is loaded, and no node loads it again"
                        .formatted(MeshSignatures.describe(each))));
    for (Resource grant : RevocationEffects.grantsOf(leaving::contains, view)) {
      if (grant.key().kind().equals(EnrollmentKind.TOKEN.text())) {
        say((keptGrants.contains(grant.key()) ? "keeps " : "deletes ") + grant.key());
      } else if (leaked && !leaving.contains(grant.key().name())) {
        say(
            RevocationEffects.describe(grant, names)
                + ", and stays valid; remove it if you do not know it");
      }
    }
    if (leaked) {
      say("documents stay as they are; check them with `rhizome policy audit`");
    }
    nodes.stream()
        .filter(node -> !found.stored().containsKey(node))
        .forEach(node ->
            say(
                "%s is away, and trusts the old key until it returns or gets a bundle"
                    .formatted(NodeChoice.name(node))));
    return found;
  }

  private static boolean isAffected(
      ModelSignature signature, PolicyView view, Set<String> leaving) {
    String signer = MeshSignatures.signer(signature);
    OperatorTrust trust = OperatorTrust.of(view.snapshot());
    return leaving.contains(signer)
        || (MeshSignatures.counts(signature, trust) && !trust.isOperator(signer));
  }

  private void addKept(String text, PolicyView view, PolicyNames names, KnownVersions known) {
    if (text.contains("/")) {
      keptGrants.add(
          view.find(names.find(text))
              .orElseThrow(() ->
                  new ConfigException(
                      "--keep: policy has no %s; --dry-run lists what you can keep"
                          .formatted(text)))
              .key());
      return;
    }
    List<Digest> ids = known.named(text);
    if (ids.size() != 1) {
      throw new ConfigException(
          "--keep: '%s' names %d versions; name one as NAME:VERSION, or by the id that --dry-run prints"
              .formatted(text, ids.size()));
    }
    keptManifests.addAll(ids);
  }

  /**
   * Returns the operators to revoke. After a leak, one stays only if it is kept, founded the mesh,
   * or was enrolled by one that stays. A thief's keys could otherwise vouch for each other.
   */
  private Set<String> leaving(PolicyView view, String oldId) {
    Collection<Resource> operators = view.snapshot().list(EnrollmentKind.OPERATOR.text()).values();
    Set<String> sound = new HashSet<>(Set.of(""));
    for (int before = 0; before != sound.size(); ) {
      before = sound.size();
      for (Resource each : operators) {
        if (!each.key().name().equals(oldId)
            && (!leaked || keptGrants.contains(each.key()) || sound.contains(view.makerOf(each)))) {
          sound.add(each.key().name());
        }
      }
    }
    Set<String> leaving = new LinkedHashSet<>(List.of(oldId));
    operators.stream()
        .map(each -> each.key().name())
        .filter(id -> !sound.contains(id))
        .forEach(leaving::add);
    return leaving;
  }

  private void revoke(String oldId) throws IOException {
    for (int sweep = 0; sweep < MAX_SWEEPS; sweep++) {
      try (PolicyView view = policy.openWithMakers(true)) {
        Set<String> leaving = leaving(view, oldId);
        List<Resource> entries =
            leaving.stream()
                .flatMap(id -> view.find(EnrollmentKind.OPERATOR.key(id)).stream())
                .toList();
        if (entries.isEmpty()) {
          return;
        }
        for (Resource entry : entries) {
          view.propose(
              Revocation.changesOfOperator(
                  policy.node,
                  view,
                  entry,
                  (leaked ? "leaked, and replaced by " : "replaced by ") + name,
                  leaving,
                  keptManifests));
          if (EntryBody.parse(entry.key(), entry.body()).name().equals(RecoveryCode.OPERATOR)) {
            say(
                "the recovery code has ended; make a new one with `rhizome operator recovery-code`");
          }
        }
      }
    }
    throw new ConfigException("somebody keeps adding operators; run the command again");
  }

  /** A handover keeps a limited number of manifests, so nodes in reach get new signatures. */
  private void signAgain(MeshSignatures found, String oldId, Identity next)
      throws IOException, InterruptedException {
    try (PolicyView view = policy.openWithMakers(false)) {
      for (Resource token : view.snapshot().list(EnrollmentKind.TOKEN.text()).values()) {
        if (keptGrants.contains(token.key())) {
          view.propose(List.of(Change.put(token.key(), token.body(), token.version())));
        }
      }
      Map<String, PublicKey> keys = new PolicyNames(view).operatorKeys();
      Predicate<ModelSignature> chosen =
          each ->
              keptManifests.contains(MeshSignatures.idOf(each))
                  && isAffected(each, view, Set.of(oldId))
                  && MeshSignatures.isValid(each, keys);
      Map<NodeInfo, String> failed = found.sign(policy.node, chosen, next);
      for (int attempt = 1; attempt < SIGNING_ATTEMPTS && !failed.isEmpty(); attempt++) {
        TimeUnit.SECONDS.sleep(attempt);
        found.stored().keySet().retainAll(failed.keySet());
        failed = found.sign(policy.node, chosen, next);
      }
      failed.forEach((node, why) ->
          say(
              "%s keeps the old signatures (%s); to replace them, run `rhizome model sign`"
                  .formatted(NodeChoice.name(node), why)));
    }
  }

  private long endOldKey(String oldId) throws IOException {
    revoke(oldId);
    try (PolicyView view = policy.openWithMakers(false)) {
      if (leaked) {
        Revocation.deleteTokens(view, OperatorTrust.of(view.snapshot())::isRevoked);
      }
      return view.propose(List.of(RotateKeyCommand.rotation()));
    }
  }

  private void say(String line) {
    PrintWriter out = policy.json ? spec.commandLine().getErr() : spec.commandLine().getOut();
    out.println(line);
    out.flush();
  }

  private int finish(Identity key, String effect, long version) {
    CommittedLine.print(
        EnrollmentKind.OPERATOR.key(key.nodeId()),
        "Operator/" + name,
        effect,
        version,
        policy.json,
        spec.commandLine().getOut());
    return 0;
  }
}
