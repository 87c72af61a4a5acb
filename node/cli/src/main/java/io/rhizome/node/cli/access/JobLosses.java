// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.GetStoredJobsRequest;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StoredJobs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/** Names the jobs and results that would go with a node. They cannot move to another site. */
final class JobLosses {
  /** A node that has just started may need this long to open its store. */
  private static final Duration OPENING_LIMIT = Duration.ofMinutes(1);

  private JobLosses() {}

  /** Asks a node for its jobs. Returns empty if it is away. */
  static Optional<StoredJobs> ask(NodeOption entry, Identity by, NodeInfo node) {
    if (!NodeChoice.isUp(node)) {
      return Optional.empty();
    }
    try (NodeClient client = entry.connectTo(node)) {
      Supplier<StoredJobs> call =
          () -> client.jobStore(by).getStoredJobs(GetStoredJobsRequest.getDefaultInstance());
      Retirement.await(OPENING_LIMIT, () -> isSettled(call.get()));
      return Optional.of(call.get());
    }
  }

  private static boolean isSettled(StoredJobs stored) {
    return !stored.getOpening() || stored.getJobsCount() == 0;
  }

  /** Returns a line for each job and one with the remedy; none if a node that stays has copies. */
  static List<String> describe(StoredJobs stored, NodeInfo node, List<NodeInfo> all) {
    List<NodeInfo> holders =
        sitePeers(node, all).stream()
            .filter(peer -> stored.getOtherHoldersList().contains(peer.getNodeId()))
            .toList();
    if (stored.getJobsCount() == 0 || holders.stream().anyMatch(JobLosses::stays)) {
      return List.of();
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s has jobs of which no node that is up and stays has a copy:"
            .formatted(NodeChoice.name(node)));
    stored.getJobsList().forEach(job -> lines.add("  " + describe(job)));
    if (stored.getMoreJobs() > 0) {
      lines.add("  and %d more".formatted(stored.getMoreJobs()));
    }
    if (!stored.getFault().isEmpty()) {
      lines.add("their progress is unknown: " + stored.getFault());
    }
    lines.add(
        "to keep them, start another node at its site; or let them finish, save their results with `rhizome job results ID --out FILE`, and then use --force");
    return Collections.unmodifiableList(lines);
  }

  private static String describe(JobInfo job) {
    String name =
        "job "
            + job.getId()
            + (job.getTenant().isEmpty() ? "" : " of tenant " + job.getTenant())
            + (job.getFromSite().isEmpty()
                ? ""
                : ", for which site %s waits".formatted(job.getFromSite()));
    return job.getState().isEmpty()
        ? "%s: %d items".formatted(name, job.getItems())
        : "%s: %s, with %d of %d results"
            .formatted(
                name, job.getState().toLowerCase(Locale.ROOT), job.getDone(), job.getItems());
  }

  /** Returns the other nodes of a node's site. A node without the label is a site of its own. */
  static List<NodeInfo> sitePeers(NodeInfo node, List<NodeInfo> all) {
    String site = node.getLabelsOrDefault("site", "");
    return all.stream()
        .filter(peer -> !peer.getNodeId().equals(node.getNodeId()))
        .filter(peer -> !site.isEmpty() && site.equals(peer.getLabelsOrDefault("site", "")))
        .toList();
  }

  private static boolean stays(NodeInfo node) {
    return NodeChoice.isUp(node) && !node.getLabelsOrDefault("drained", "").equals("retiring");
  }
}
