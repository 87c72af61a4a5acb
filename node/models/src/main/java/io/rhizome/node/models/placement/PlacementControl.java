// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceRules;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementPlanner;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.SiteNetwork;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.v1.DrainNodeResponse;
import io.rhizome.v1.PlacementOverview;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The operations of operators on placement. Thread-safe; every method may block for some seconds.
 */
public final class PlacementControl {
  private final PlacementDriver driver;
  private final LivePlacementPolicy policy;
  private final LocalReplicas replicas;
  private final SiteNetwork network;
  private final NodeAdvertisement advertisement;

  /** Creates the operations of one node. */
  public PlacementControl(
      PlacementDriver driver,
      LivePlacementPolicy policy,
      LocalReplicas replicas,
      SiteNetwork network,
      NodeAdvertisement advertisement) {
    this.driver = driver;
    this.policy = policy;
    this.replicas = replicas;
    this.network = network;
    this.advertisement = advertisement;
    advertisement.setDrained(replicas.isDraining(), false);
  }

  /**
   * Plans for the whole mesh without moving anything.
   *
   * @param drafts specs by name that count as applied
   * @throws PolicyException if a draft is invalid
   */
  public PlacementOverview overview(Map<String, String> drafts) throws PolicyException {
    for (Map.Entry<String, String> draft : drafts.entrySet()) {
      new ResourceRules()
          .check(
              Change.put(
                  new ResourceKey(Kind.PLACEMENT.text(), draft.getKey()),
                  draft.getValue(),
                  Change.ABSENT));
    }
    PlacementDocuments documents = policy.withDrafts(drafts);
    List<PlacementNode> nodes = driver.survey();
    return PlacementOverviewBuilder.build(
        documents,
        nodes,
        PlacementPlanner.plan(nodes, network, model -> policy.rule(documents, model)));
  }

  /** Begins or ends draining this node, and lists the copies that it still has. */
  public DrainNodeResponse drain(boolean draining, boolean retiring) throws IOException {
    replicas.setDraining(draining);
    advertisement.setDrained(draining, retiring);
    DrainNodeResponse.Builder left = DrainNodeResponse.newBuilder();
    for (Replica replica : driver.report().join().replicas()) {
      if (!replica.state().isServed() && replica.state() != Replica.State.LOADING) {
        continue;
      }
      String model = replica.key().model();
      if (policy.rule(model).isEmpty()) {
        left.addStaying(replica.key() + " stays: no Placement is enforced for it");
      } else if (replica.pinned()) {
        left.addStaying(
            replica.key()
                + " stays: it is pinned; release it with `rhizome model unpin "
                + model
                + "`");
      } else if (retiring && isOnTrial(replica.key())) {
        // The verdict may never come, and the old version still has its minimum of copies.
        left.addStaying(replica.key() + " stays: its rollout has no verdict yet");
      } else {
        left.addMoving(replica.key().toString());
      }
    }
    return left.build();
  }

  private boolean isOnTrial(VersionKey copy) {
    return policy
        .rule(copy.model())
        .filter(rule -> rule.versions().isOnTrial(copy.version()))
        .isPresent();
  }
}
