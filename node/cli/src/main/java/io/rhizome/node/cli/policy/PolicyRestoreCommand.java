// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.options.PluginOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.node.cli.policy.MissingCredentials.Cause;
import io.rhizome.node.policy.Change;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.GetPolicyRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome policy restore}: restores policy from a backup. */
@Command(
    name = "restore",
    description =
        "Restore a backup into a running mesh, in commits of up to 64 resources. Safe to "
            + "rerun if interrupted. The mesh keeps its own versions and history.")
final class PolicyRestoreCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PluginOption plugins = new PluginOption();
  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin BacklogOption backlogs = new BacklogOption();

  @Parameters(paramLabel = "FILE", description = "A file that `rhizome policy backup` wrote.")
  Path file = Path.of("");

  @Option(
      names = "--replace",
      description = "Allow changing and deleting resources to match the backup.")
  boolean replace;

  @Option(names = "--other-mesh", description = "Allow a backup from another mesh.")
  boolean otherMesh;

  @Option(
      names = "--credentials",
      description = "Also recreate the keys, tokens and enrollments that a recovery may have lost.")
  boolean credentials;

  @Option(names = "--dry-run", description = "Show the changes without applying them.")
  boolean dryRun;

  @Override
  public Integer call() throws IOException {
    plugins.load();
    PolicyBackup backup = PolicyBackup.read(file);
    try (PolicyView view =
        policy.read(GetPolicyRequest.newBuilder().setListsDeleted(true).build())) {
      boolean sameMesh = backup.mesh().equals(view.mesh());
      if (!sameMesh && !otherMesh) {
        throw new ConfigException(
            "%s is from mesh %s, but this is mesh %s: pass --other-mesh to restore it anyway"
                .formatted(file, backup.mesh(), view.mesh()));
      }
      RestorePlan plan =
          RestorePlan.of(backup.image().snapshot(), view.image(), sameMesh, credentials)
              .without(view.deleted());
      if (plan.replaced() > 0 && !replace && !dryRun) {
        throw new ConfigException(
            ("policy has %d resources that the backup would change or delete: look with --dry-run,"
                    + " then pass --replace")
                .formatted(plan.replaced()));
      }
      List<List<Change>> commits = plan.commits();
      List<Change> changes = commits.stream().flatMap(List::stream).toList();
      List<String> stranded = BacklogOption.check(view, changes, backlogs.force || dryRun);
      long version = view.snapshot().version();
      if (!dryRun) {
        version = commit(view, commits);
      }
      print(plan, commits.size(), version);
      warnings(plan).forEach(text -> spec.commandLine().getErr().println("warning: " + text));
      BacklogOption.warn(stranded, spec.commandLine().getErr());
      return 0;
    }
  }

  private long commit(PolicyView view, List<List<Change>> commits) {
    ProgressBar progress = ProgressBar.on(spec.commandLine().getErr());
    long total = commits.stream().mapToLong(RestorePlan::bytes).sum();
    long done = 0;
    long version = view.snapshot().version();
    for (List<Change> commit : commits) {
      view.apply(backlogs.vectors);
      version = view.propose(commit, backlogs.force);
      done += RestorePlan.bytes(commit);
      progress.show(done, total, " restored");
    }
    return version;
  }

  private static List<String> warnings(RestorePlan plan) {
    List<String> warnings = new ArrayList<>();
    plan.withheld()
        .forEach((key, cause) ->
            warnings.add(
                key
                    + (cause == Cause.DELETED
                        ? " was deleted after the backup, and stays deleted"
                        : " is not restored, because it may have been deleted after the backup; if a recovery lost it, pass --credentials")));
    plan.reenrolled()
        .forEach(key ->
            warnings.add(
                "%s is revoked in the backup, but the new founding enrolled it; run: rhizome node revoke %s"
                    .formatted(key, key.name())));
    if (plan.steps().keySet().stream().anyMatch(RestorePlan::isCredential)) {
      warnings.add(
          "the backup's keys, tokens and enrollments are valid again; delete or revoke those that you removed after the backup");
    }
    return warnings;
  }

  private void print(RestorePlan plan, int commits, long version) {
    PrintWriter out = spec.commandLine().getOut();
    if (policy.json) {
      ObjectNode root = Json.MAPPER.createObjectNode();
      root.put("version", version).put("dry_run", dryRun);
      root.put("commits", commits).put("unchanged", plan.same());
      var resources = root.putArray("resources");
      plan.steps()
          .forEach((key, step) ->
              resources.addObject().put("resource", key.toString()).put("effect", step.effect()));
      warnings(plan).forEach(warning -> root.withArrayProperty("warnings").add(warning));
      out.println(Json.document(root));
      return;
    }
    plan.steps()
        .forEach(
            (key, step) -> out.println(key + " " + step.effect() + (dryRun ? " (dry run)" : "")));
    out.println(
        "%d resources in %d commits%s, %d unchanged"
            .formatted(
                plan.steps().size(), commits, dryRun ? " would change" : " changed", plan.same()));
    out.println("policy version " + version);
  }
}
