// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.MeshKeyBody;
import io.rhizome.node.policy.origins.RevokedCredentials;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.GetPolicyRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome policy reconcile}: commits the revocations that a node has and policy lacks. */
@Command(
    name = "reconcile",
    description =
        "List the revocations that the called node obeys and the voters have not committed, and sign them again."
            + " Replaces the mesh key if a member is among them.")
final class PolicyReconcileCommand implements Callable<Integer> {
  private static final int MAX_READS = 5;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Option(names = "--yes", description = "Sign without asking.")
  boolean yes;

  @Override
  public Integer call() throws IOException {
    for (int read = 0; read < MAX_READS; read++) {
      try (PolicyView committed =
              policy.read(GetPolicyRequest.newBuilder().setAsCommitted(true).build());
          PolicyView obeyed = policy.open()) {
        if (committed.snapshot().version() == obeyed.snapshot().version()) {
          SortedMap<String, List<Change>> missing =
              differences(committed.snapshot(), obeyed.snapshot());
          review(committed, obeyed.snapshot(), missing.values());
          reconcile(committed, missing);
          return 0;
        }
      }
    }
    throw new ConfigException(
        "policy kept changing while it was read; run this again while nobody changes it");
  }

  /** Returns the changes of each credential, by its id. Other differences are never signed. */
  private static SortedMap<String, List<Change>> differences(
      PolicySnapshot committed, PolicySnapshot obeyed) {
    Stream<Change> deletions =
        committed.resources().values().stream()
            .filter(resource -> !obeyed.resources().containsKey(resource.key()))
            .map(resource -> Change.delete(resource.key(), resource.version()));
    Stream<Change> additions =
        obeyed.resources().values().stream()
            .filter(resource -> !committed.resources().containsKey(resource.key()))
            .map(resource -> Change.put(resource.key(), resource.body(), Change.ABSENT));
    return Stream.concat(deletions, additions)
        .filter(RevokedCredentials::isPartOfRevocation)
        .collect(
            Collectors.groupingBy(
                change -> change.key().name(), TreeMap::new, Collectors.toList()));
  }

  private void reconcile(PolicyView view, SortedMap<String, List<Change>> missing) {
    long version = view.snapshot().version();
    boolean removesMember = false;
    for (List<Change> changes : missing.values()) {
      List<Change> all = new ArrayList<>(changes);
      view.snapshot()
          .get(NodeCertificate.KIND, changes.get(0).key().name())
          .ifPresent(issued -> all.add(Change.delete(issued.key(), issued.version())));
      version = view.propose(all);
      removesMember |= changes.size() > 1;
    }
    if (removesMember) {
      version =
          view.propose(
              List.of(
                  Change.put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random(), Change.ANY)));
    }
    CommittedLine.print(
        PolicySnapshot.PROTECTION,
        "policy",
        missing.isEmpty() ? "lacks no revocation of this node" : "reconciled",
        version,
        policy.json,
        spec.commandLine().getOut());
  }

  private void review(PolicyView view, PolicySnapshot obeyed, Collection<List<Change>> missing) {
    if (missing.isEmpty()) {
      return;
    }
    PrintWriter out = policy.json ? spec.commandLine().getErr() : spec.commandLine().getOut();
    PolicyNames names = new PolicyNames(view);
    out.println("your signature will revoke for good:");
    for (List<Change> changes : missing) {
      ResourceKey key = changes.get(0).key();
      String name = names.name(key);
      out.println("  " + key + (name.equals(key.name()) ? "" : " (" + name + ")"));
    }
    obeyed.list(EnrollmentKind.OPERATOR.text()).values().stream()
        .filter(operator -> view.find(operator.key()).isEmpty())
        .map(PolicyReconcileCommand::describeLoss)
        .forEach(out::println);
    out.flush();
    if (!yes && !Terminal.confirms("sign them?")) {
      throw new ConfigException("nothing was changed; confirm at a terminal, or pass --yes");
    }
  }

  /**
   * A node forgets an operator that it has learned from a revocation once policy has that
   * revocation. The command does not enroll the operator, because a stolen node could name any key.
   */
  private static String describeLoss(Resource operator) {
    String name = EntryBody.parse(operator.key(), operator.body()).name();
    return "%s (%s) will stop working, because policy lacks its enrollment; afterwards, %s"
        .formatted(
            operator.key(),
            name,
            name.equals(RecoveryCode.OPERATOR)
                ? "make a new code with `rhizome operator recovery-code`"
                : "enroll it with `rhizome operator add NAME --public-key FILE` if you know it");
  }
}
