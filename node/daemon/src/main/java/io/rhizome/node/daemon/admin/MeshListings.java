// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Presence;
import io.rhizome.node.mesh.members.RightsLabels;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.members.SightingMessages;
import io.rhizome.node.mesh.paths.PeerPaths;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.serving.dispatch.NodeLoad;
import io.rhizome.node.serving.dispatch.forward.GpuMessages;
import io.rhizome.scheduler.Load;
import io.rhizome.v1.ListModelsResponse;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.NodeInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Lists the mesh's nodes and models for operators, with those that are away. */
final class MeshListings {
  private MeshListings() {}

  /** Describes all enrolled nodes, ordered by id. Those that were never seen have no addresses. */
  static List<NodeInfo> nodes(
      MembershipView view,
      KnownMembers members,
      Map<NodeId, NodeLoad> loads,
      Function<NodeId, MeshChannels.PathText> paths) {
    Map<NodeId, Sighting> seen = members.sightings().current();
    List<NodeInfo> nodes = new ArrayList<>();
    for (KnownMember known : members.all()) {
      Member member = view.members().get(known.id());
      NodeInfo info =
          member != null && member.status().usable()
              ? describe(view, member, known, loads.get(known.id()), paths.apply(known.id()))
              : describeAbsent(known, seen.get(known.id()))
                  .setSelf(known.id().equals(view.self()))
                  .build();
      nodes.add(RightsLabels.addTo(info, members.rights(known.id())));
    }
    return nodes;
  }

  private static NodeInfo.Builder describeAbsent(KnownMember known, @Nullable Sighting last) {
    NodeInfo.Builder info =
        last == null
            ? NodeInfo.newBuilder()
                .setNodeId(known.id().toString())
                .setStatus(Presence.ABSENT.name())
                .setRttMicros(-1)
            : SightingMessages.toMessage(last).toBuilder();
    return info.putAllLabels(known.labels());
  }

  private static NodeInfo describe(
      MembershipView view,
      Member member,
      KnownMember enrolled,
      @Nullable NodeLoad known,
      MeshChannels.PathText path) {
    NodeInfo.Builder info =
        NodeInfo.newBuilder()
            .setNodeId(member.id().toString())
            .setStatus(member.status().name())
            .setIncarnation(member.incarnation())
            .setMeshAddress(member.state().mesh().toString())
            .setApiAddress(member.state().api().toString())
            // Gossip may tell of a member before its labels arrive.
            .putAllLabels(enrolled.labels())
            .putAllLabels(member.state().labels())
            .removeLabels(LinkList.LABEL)
            .setRttMicros(
                member.rttNanos() < 0 ? -1 : TimeUnit.NANOSECONDS.toMicros(member.rttNanos()))
            .addAllRelays(PeerPaths.relayNames(view, member.id()))
            .setSelf(member.id().equals(view.self()));
    info.setPath(path.path()).setPathReason(path.reason()).setOutOfReach(path.outOfReach());
    path.relays().forEach(relay -> info.addWay(relay.toString()));
    if (!path.relays().isEmpty()) {
      info.setVia(PeerPaths.nameOf(view, path.relays().get(0)));
    }
    if (known != null) {
      Load load = known.load();
      info.setInFlight(load.inFlight())
          .setLimit(load.limit())
          .setQueueMicros(TimeUnit.NANOSECONDS.toMicros(load.queueNanos()))
          .setServiceMicros(TimeUnit.NANOSECONDS.toMicros(load.serviceNanos()))
          .addAllGpus(GpuMessages.toMessages(known.gpus()));
    }
    member.state().models().forEach(held -> info.addModels(SightingMessages.toMessage(held)));
    return info.build();
  }

  /** Lists each model version with its holders. */
  static ListModelsResponse models(KnownMembers members, ModelNames names) {
    SortedMap<Residency, ModelInfo.Builder> found =
        new TreeMap<>(
            Comparator.comparing(Residency::model)
                .thenComparingLong(Residency::version)
                .thenComparing(Residency::manifest));
    for (Sighting member : members.sightings().current().values()) {
      String id = member.id().toString();
      member.modelsAway().forEach(held -> row(found, held).addAbsentOn(id));
      for (Residency held :
          member.presence().isPresent() ? member.state().models() : List.<Residency>of()) {
        if (held.state() == Residency.State.READY) {
          row(found, held).addReadyOn(id);
        } else {
          row(found, held).addStoredOn(id);
        }
      }
    }
    ListModelsResponse.Builder response = ListModelsResponse.newBuilder();
    found.forEach((held, row) -> {
      if (!EngineResidency.isEngineModel(held)) {
        String model = held.model();
        ModelNames.Target current = names.current(model, 0);
        row.setCurrent(current.model().equals(model) && current.version() == held.version());
        if (names.versions().waiting(model) == held.version() && !names.isSetByPolicy(model)) {
          row.setNeededCopies(ModelStates.neededCopies(model, names));
        }
      }
      response.addModels(row);
    });
    return response.build();
  }

  private static ModelInfo.Builder row(Map<Residency, ModelInfo.Builder> found, Residency held) {
    return found.computeIfAbsent(
        held,
        model ->
            ModelInfo.newBuilder()
                .setName(model.model())
                .setVersion(model.version())
                .setManifestId(model.manifest()));
  }
}
