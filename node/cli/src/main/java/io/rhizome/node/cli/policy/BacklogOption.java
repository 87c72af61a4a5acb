// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.cli.options.VectorsOption;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Printable;
import io.rhizome.v1.Backlogs;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The flag of the commands that can remove a sink, and their check for its queued results. */
final class BacklogOption {
  private static final Duration SURVEY_LIMIT = Duration.ofSeconds(30);

  @Option(
      names = "--force",
      description = "Remove a pipeline's sink although results are queued for it.")
  boolean force;

  /** The same commands can move a name to another version. */
  @Mixin VectorsOption vectors = new VectorsOption();

  /** Names the queued results that the changes would leave without a sink, without refusing. */
  static List<String> preview(PolicyView view, List<Change> changes) {
    return check(view, changes, true);
  }

  /**
   * Returns the warnings about queued results. Throws {@link ConfigException} if the changes would
   * leave some without a sink, unless that is allowed.
   */
  static List<String> check(PolicyView view, List<Change> changes, boolean allowed) {
    BacklogLosses losses = new BacklogLosses(view.snapshot(), changes);
    if (!losses.arePossible()) {
      return List.of();
    }
    Backlogs found = view.backlogs("", SURVEY_LIMIT);
    List<String> warnings = new ArrayList<>(losses.among(found));
    if (!warnings.isEmpty() && !allowed) {
      throw new ConfigException(
          "nothing was changed: %s. Keep the sink until they are delivered, or pass --force"
              .formatted(String.join(". ", warnings)));
    }
    warnings.addAll(losses.unknown(found));
    return Collections.unmodifiableList(warnings);
  }

  /** Checks and commits changes, prints the warnings, and returns the policy version. */
  long commit(PolicyView view, List<Change> changes, PrintWriter err) {
    List<String> warnings = check(view, changes, force);
    view.apply(vectors);
    long version = view.propose(changes, force);
    warn(warnings, err);
    return version;
  }

  static void warn(List<String> warnings, PrintWriter err) {
    warnings.forEach(warning -> err.println("warning: " + Printable.escape(warning)));
  }
}
