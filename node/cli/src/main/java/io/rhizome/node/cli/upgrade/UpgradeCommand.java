// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.client.calls.ReleaseUpload;
import io.rhizome.node.cli.options.WaveText;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.TransferDisplay;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.cli.policy.Protection;
import io.rhizome.node.cli.previous.LongTextNotice;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.policy.fleet.ApplyWarnings;
import io.rhizome.node.policy.resources.PlannedChange;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.store.Digest;
import io.rhizome.store.release.Release;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome upgrade PACKAGE...}: pushes a release, and asks all nodes to switch to it. */
@Command(
    name = "upgrade",
    description = {
      "Upgrade the nodes to the release in these packages, in waves. A node whose new release fails goes back.",
      "Give one .tar.gz or .deb for each platform. The upgrade goes on if this command ends."
    },
    subcommands = {
      UpgradeStatusCommand.class,
      UpgradeStepCommand.Stop.class,
      UpgradeStepCommand.Resume.class,
      UpgradeStepCommand.Complete.class,
      UndoCommand.class,
      FinishCommand.class,
      ProbeCommand.class
    })
public final class UpgradeCommand implements Callable<Integer> {
  private static final List<String> DEFAULT_WAVES = List.of("5%", "25%");

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      arity = "0..*",
      paramLabel = "PACKAGE",
      description = "An archive or a Debian package of Rhizome.")
  List<Path> files = List.of();

  @Option(
      names = "--wave",
      paramLabel = "SITE[,SITE...]",
      description = WaveText.HELP + " Default: 5%%, then 25%%.")
  List<String> waves = List.of();

  @Option(
      names = "--trial",
      paramLabel = "DURATION",
      description =
          "The time in which a node must serve with the new release (default: 5m). A wave lasts twice as long.")
  @Nullable String trial;

  @Option(
      names = "--skip-after",
      paramLabel = "DURATION",
      description =
          "The time after which the next wave begins without the nodes that are slow or away (default: 30m).")
  @Nullable String skipAfter;

  @Option(
      names = "--downgrade-from",
      paramLabel = "VERSION",
      description =
          "Also replace newer releases up to this one. A node whose data the older release cannot read is left out.")
  String downgradeFrom = "";

  @Option(
      names = "--window",
      paramLabel = "HH:MM-HH:MM",
      description = "The daily time in which nodes may switch, in UTC.")
  @Nullable String window;

  @Option(names = "--no-wait", description = "End once the upgrade has begun.")
  boolean noWait;

  @Option(
      names = "--yes",
      description = "If the mesh is not protected, sign its policy without asking.")
  boolean yes;

  @Override
  public Integer call() throws IOException, StatusException, InterruptedException {
    if (files.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(),
          "missing a package, or a command: status, stop, resume, complete, undo or finish");
    }
    PrintWriter err = spec.commandLine().getErr();
    long version;
    try (Packages packages = new Packages()) {
      for (Path file : files) {
        packages.add(file);
      }
      List<Release> releases = packages.releases(downgradeFrom);
      Protection.require(policy, err, yes);
      version = begin(releases, packages);
    }
    UpgradeWatch watch = new UpgradeWatch(policy.node, spec.commandLine(), policy.json);
    return noWait ? watch.show() : watch.follow(version);
  }

  /** Sends the files, writes the Upgrade, and returns that version of policy. */
  private long begin(List<Release> releases, Packages packages)
      throws IOException, StatusException, InterruptedException {
    try (PolicyView view = policy.openExcerpt()) {
      // A wrong flag must fail before the files are sent.
      ResourceDocument document = document(releases, view);
      push(releases, packages);
      ApplyWarnings.of(List.of(document), view.snapshot(), view.fleet())
          .forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
      try (NodeClient client = policy.node.connect()) {
        LongTextNotice.print(client, view, spec.commandLine().getErr());
      }
      return view.propose(List.of(PlannedChange.of(document, view.snapshot()).change()));
    }
  }

  private ResourceDocument document(List<Release> releases, PolicyView view) {
    ObjectNode fields =
        Json.MAPPER
            .createObjectNode()
            .put("release", releases.get(0).version())
            .put("trial", trial)
            .put("skipAfter", skipAfter);
    fields.removeNulls();
    for (Release release : releases) {
      fields
          .withArrayProperty("releases")
          .addObject()
          .put("platform", release.platform())
          .put("manifest", Digest.sha256(ManifestJson.encode(release.toManifest())).toString());
    }
    (waves.isEmpty() ? DEFAULT_WAVES : waves)
        .forEach(wave -> fields.withArrayProperty("waves").add(WaveText.parse(wave)));
    fields.set(
        "waves",
        UpgradeSchedule.amongPresentSites(fields.withArrayProperty("waves"), view.fleet()));
    if (window != null) {
      fields.set("window", UpgradeSchedule.window(window));
    }
    return UpgradeStepCommand.document(
        UpgradeStepCommand.UPGRADE, UpgradeStepCommand.asNewAttempt(fields, view));
  }

  private void push(List<Release> releases, Packages packages)
      throws IOException, StatusException, InterruptedException {
    PrintWriter err = spec.commandLine().getErr();
    try (NodeClient client = policy.node.connect()) {
      for (Release release : releases) {
        long sent =
            new ReleaseUpload(client, policy.node.operator.load(), TransferDisplay.on(err, ""))
                .send(release, packages::fileOf);
        err.printf(
            Locale.ROOT,
            "signed %s, and sent the %.1f MB that the node lacked%n",
            release,
            sent / 1e6);
      }
    }
  }
}
