// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.drift;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.DriftAnswer;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.FeatureScore;
import io.rhizome.v1.ReferenceChange;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that all commands about drift have, and the printing of their answers. */
public final class DriftOptions {
  public @Mixin NodeOption node = new NodeOption();

  @Option(names = "--site", paramLabel = "SITE", description = "Only this site (default: all).")
  @Nullable String site;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  /** Sends a change and prints its outcome. Returns 1 if it changed nothing, or missed a site. */
  public int send(NodeClient client, ReferenceChange.Builder change, PrintWriter out)
      throws IOException {
    Optional.ofNullable(site).ifPresent(change::setSite);
    DriftAnswer answer = client.driftWithProof(node.operator.load()).setReference(change.build());
    print(answer, "no reference of model '%s' was changed".formatted(change.getModel()), out);
    return answer.getStatusesCount() > 0 && answer.getMissingCount() == 0 ? 0 : 1;
  }

  void print(DriftAnswer answer, String ifEmpty, PrintWriter out) {
    if (json) {
      out.println(Json.document(Json.of(answer)));
      return;
    }
    Table table = new Table("MODEL", "OF", "SITE", "STATE", "SCORE", "REFERENCE", "MOVED MOST");
    for (DriftStatus status : answer.getStatusesList()) {
      String moved = status.getFeaturesCount() == 0 ? "" : describe(status.getFeatures(0));
      table.row(
          nameOf(status),
          sideOf(status),
          status.getSite(),
          status.getState(),
          status.getScore() == 0 ? "" : score(status.getScore()),
          status.getReferenceRequests()
              + (status.getReferenceFromFile() ? " from a file" : " requests"),
          status.getWithheld() ? "(restricted: ask a node of the site)" : moved);
    }
    if (answer.getStatusesCount() == 0) {
      out.println(ifEmpty);
    } else {
      table.print(out);
    }
    answer.getMissingList().forEach(gap -> out.println("missing: " + gap));
  }

  static String nameOf(DriftStatus status) {
    return status.getSubject().getModel() + ":" + status.getSubject().getVersion();
  }

  static String sideOf(DriftStatus status) {
    return status.getSubject().getOutput() ? "outputs" : "inputs";
  }

  static String score(double score) {
    return String.format(Locale.ROOT, "%.2f", score);
  }

  static String describe(FeatureScore feature) {
    return String.format(
        Locale.ROOT,
        "%s: %s %.4g -> %.4g",
        feature.getName(),
        feature.getMeasure(),
        feature.getReference(),
        feature.getRecent());
  }
}
