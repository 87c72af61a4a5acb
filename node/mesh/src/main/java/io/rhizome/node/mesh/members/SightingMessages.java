// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.SightingList;
import io.rhizome.store.Digest;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.TreeMap;

/** Converts the sightings of absent members to and from protobuf messages. */
public final class SightingMessages {
  private SightingMessages() {}

  public static NodeInfo toMessage(Sighting sighting) {
    return NodeInfo.newBuilder()
        .setNodeId(sighting.id().toString())
        .setStatus(sighting.presence().name())
        .setIncarnation(sighting.incarnation())
        .setLastSeenMillis(sighting.seenMillis())
        .setMeshAddress(sighting.state().mesh().toString())
        .setApiAddress(sighting.state().api().toString())
        .putAllLabels(sighting.state().labels())
        .addAllModels(sighting.allModels().stream().map(SightingMessages::toMessage).toList())
        .setRttMicros(-1)
        .build();
  }

  public static ModelHeld toMessage(Residency held) {
    return ModelHeld.newBuilder()
        .setName(held.model())
        .setVersion(held.version())
        .setManifestId(held.manifest())
        .setState(held.state().name())
        .build();
  }

  /** Decodes a list; throws {@link IllegalArgumentException} if a field is malformed. */
  public static List<Sighting> fromMessage(SightingList list) {
    return list.getMembersList().stream().map(SightingMessages::fromMessage).toList();
  }

  /** Decodes a member; throws {@link IllegalArgumentException} if a field is malformed. */
  public static Sighting fromMessage(NodeInfo info) {
    NodeState state =
        new NodeState(
            Endpoint.parse(info.getMeshAddress()),
            Endpoint.parse(info.getApiAddress()),
            new TreeMap<>(info.getLabelsMap()),
            info.getModelsList().stream().map(SightingMessages::fromMessage).toList());
    return new Sighting(
        NodeId.parse(info.getNodeId()),
        Presence.valueOf(info.getStatus()),
        info.getIncarnation(),
        info.getLastSeenMillis(),
        state,
        List.of());
  }

  /** Decodes a model; throws {@link IllegalArgumentException} if a field is malformed. */
  public static Residency fromMessage(ModelHeld held) {
    return new Residency(
        held.getName(),
        held.getVersion(),
        Digest.parse(held.getManifestId()).toString(),
        Residency.State.valueOf(held.getState()));
  }
}
