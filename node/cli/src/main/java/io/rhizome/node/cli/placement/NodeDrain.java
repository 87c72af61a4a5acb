// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.keys.Identity;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Durations;
import io.rhizome.v1.DrainNodeRequest;
import io.rhizome.v1.DrainNodeResponse;
import io.rhizome.v1.PlacementOverview;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Drains a node, and waits while its placed copies can move. */
public final class NodeDrain {
  private static final long POLL_MILLIS = 500;

  /** The polls between two plans, each of which asks every node. */
  private static final int POLLS_PER_PLAN = 6;

  private final NodeClient client;
  private final Identity operator;
  private final Consumer<String> print;

  /**
   * The copies that the node still serves, each with the reason.
   *
   * @param staying those that placement does not manage
   * @param unmoved those that placement could not move
   */
  public record Left(List<String> staying, List<String> unmoved) {}

  public NodeDrain(NodeClient client, Identity operator, Consumer<String> print) {
    this.client = client;
    this.operator = operator;
    this.print = print;
  }

  /** Reads the value of {@code --timeout}. */
  public static Duration parseTimeout(String text) {
    return Durations.parse(text)
        .orElseThrow(() ->
            new ConfigException(
                "--timeout takes a duration such as 30s or 5m, not '" + text + "'"));
  }

  /**
   * Returns when no copy is left that can move, or when the time is up.
   *
   * @param retiring true if the node also gives up its vote
   */
  public Left run(boolean retiring, Duration limit) throws StatusException, InterruptedException {
    DrainNodeRequest request =
        DrainNodeRequest.newBuilder().setDraining(true).setRetiring(retiring).build();
    DrainNodeResponse left = client.placement(operator).drainNode(request);
    left.getMovingList().forEach(copy -> print.accept("moving " + copy));
    Map<String, String> blocked = Map.of();
    long began = System.nanoTime();
    for (int poll = 0; left.getMovingCount() > 0; poll++) {
      if (poll % POLLS_PER_PLAN == 0) {
        Map<String, String> before = blocked;
        blocked = blockedCopies(client.placementOverview());
        // The verdict needs two plans in a row, because a plan may have missed a node's report.
        if (before.keySet().containsAll(left.getMovingList())
            && blocked.keySet().containsAll(left.getMovingList())) {
          break;
        }
      }
      if (Duration.ofNanos(System.nanoTime() - began).compareTo(limit) >= 0) {
        break;
      }
      Thread.sleep(POLL_MILLIS);
      left = client.placement(operator).drainNode(request);
    }
    List<String> unmoved = new ArrayList<>();
    for (String copy : left.getMovingList()) {
      unmoved.add(
          copy
              + blocked.getOrDefault(
                  copy,
                  " has not moved yet; `rhizome placement plan` or `rhizome rollout status` says why"));
    }
    return new Left(left.getStayingList(), unmoved);
  }

  /** Returns the reason for each version that lacks a copy which no node is to load. */
  static Map<String, String> blockedCopies(PlacementOverview plan) {
    Map<String, String> blocked = new HashMap<>();
    for (PlacementOverview.Model model : plan.getModelsList()) {
      boolean coming =
          model.getCopiesList().stream().anyMatch(copy -> copy.getState().equals("LOADING"))
              || plan.getMovesList().stream()
                  .anyMatch(move ->
                      move.getModel().equals(model.getName())
                          && move.getVersion() == model.getVersion()
                          && !move.getDeferred());
      if (model.getMissing() > 0 && !coming) {
        String reasons =
            new TreeMap<>(model.getObstaclesMap())
                .entrySet().stream()
                    .map(obstacle -> obstacle.getValue() + " node(s): " + obstacle.getKey())
                    .collect(Collectors.joining("; "));
        blocked.put(
            new VersionKey(model.getName(), model.getVersion()).toString(),
            " cannot move, because no other node can take it: " + reasons);
      }
    }
    return blocked;
  }
}
