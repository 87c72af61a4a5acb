// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.previous;

import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.EngineModels;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Printable;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.ShowModelRequest;
import io.rhizome.v1.ShowModelResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Names the models that cut long texts under release 0.6, and refuse them from 0.7 on. Blocks. */
public final class LongTextNotice {
  private static final Logger log = LoggerFactory.getLogger(LongTextNotice.class);

  /** A large mesh has thousands of holders, and each failed call may take seconds. */
  private static final int MAX_TRIES = 3;

  private LongTextNotice() {}

  /**
   * Prints the notice if the operator's key is at hand. The command of release 0.6, which may have
   * begun the upgrade, does not print it.
   */
  public static void printIfOperator(NodeOption node, PrintWriter err) {
    try (NodeClient client = node.connect();
        PolicyView view =
            PolicyView.read(node, node.operator.load(), CallRetries.sleeping(err::println), true)) {
      print(client, view, err);
    } catch (IOException | ConfigException | StatusRuntimeException e) {
      log.debug("policy needs the operator's key, and the status does not", e);
    }
  }

  /** Prints the affected models, or that there are none. */
  public static void print(NodeClient client, PolicyView view, PrintWriter err) {
    SortedSet<String> affected = new TreeSet<>();
    Multiset<String> unread = TreeMultiset.create();
    Set<String> read = new HashSet<>();
    List<NodeInfo> nearestFirst =
        view.nodes().stream()
            .sorted(
                Comparator.comparing((NodeInfo node) -> !node.getSelf())
                    .thenComparing(node -> !NodeChoice.isUp(node)))
            .toList();
    for (NodeInfo holder : nearestFirst) {
      for (ModelHeld held : holder.getModelsList()) {
        String name = held.getName();
        if (EngineModels.includes(held)
            || name.equals(SignedManifest.RELEASE_NAME)
            || read.contains(held.getManifestId())
            || unread.count(name) >= MAX_TRIES
            || affected.contains(name)
            || view.find(new ResourceKey(Kind.ROUTE.text(), Truncation.ROUTE_PREFIX + name))
                .isPresent()) {
          continue;
        }
        Optional<Manifest> model =
            NodeChoice.isUp(holder) ? read(client, holder, held) : Optional.empty();
        if (model.isEmpty()) {
          unread.add(name);
          continue;
        }
        read.add(held.getManifestId());
        unread.setCount(name, 0);
        if (TaskType.mayCutTexts(model.get())
            && !Boolean.parseBoolean(model.get().parameters().get(Truncation.PERMISSION))) {
          affected.add(name);
        }
      }
    }
    if (!affected.isEmpty()) {
      err.println(
          "note: from release 0.7 on, these models refuse a text that is too long, unless its request permits a cut; to let them cut as before, now or later: `rhizome model truncate %s`"
              .formatted(Printable.escape(String.join(" ", affected))));
    }
    if (affected.isEmpty() && unread.isEmpty()) {
      err.println("note: no model is affected by the refusal of long texts in release 0.7");
    }
    if (!unread.isEmpty()) {
      err.println(
          "note: no holder tells whether these models take texts, which release 0.7 refuses if they are too long: "
              + Printable.escape(String.join(" ", unread.elementSet())));
    }
  }

  private static Optional<Manifest> read(NodeClient client, NodeInfo holder, ModelHeld held) {
    ShowModelRequest request =
        ShowModelRequest.newBuilder().setName(held.getName()).setVersion(held.getVersion()).build();
    try (NodeClient peer = holder.getSelf() ? null : client.switchTo(holder)) {
      ShowModelResponse shown = (peer == null ? client : peer).admin().showModel(request);
      return Optional.of(ManifestJson.parse(shown.getSigned().getManifest().toByteArray()));
    } catch (StatusRuntimeException | ConfigException e) {
      return Optional.empty();
    }
  }
}
