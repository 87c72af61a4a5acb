// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.engines.ollama.OllamaManifest.Layer;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.download.SharedTransfers;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Gives the models of this machine's Ollamas to peers. Thread-safe; blocks. */
final class OllamaExports {
  /** The most bytes of one call. */
  static final int MAX_RANGE_BYTES = 256 << 10;

  private static final int MAX_OPEN = 16;

  private final LocalOllamas ollamas;
  private final SharedTransfers transfers;

  /** The models that peers have read, by their names in the mesh. */
  private final Map<String, Export> open = new ConcurrentHashMap<>();

  private volatile @Nullable Unreadable unreadable;

  /** A model whose files were found. */
  record Export(OllamaName name, OllamaDirectory directory, OllamaManifest manifest) {}

  /** The latest model whose files could not be read. */
  private record Unreadable(
      String model, OllamaName name, Digest id, OllamaDirectory directory, Problem problem) {}

  OllamaExports(LocalOllamas ollamas, SharedTransfers transfers) {
    this.ollamas = ollamas;
    this.transfers = transfers;
  }

  /** Finds the files of a model that a peer may get. */
  Export open(NodeId asker, String model) throws ModelException, InterruptedException {
    LocalOllamas.Held held = requireAllowed(asker, model);
    OllamaName name = OllamaName.parse(held.model().ownName());
    Export export = find(model, name, held);
    if (open.size() >= MAX_OPEN) {
      open.clear();
    }
    open.put(model, export);
    return export;
  }

  private Export find(String model, OllamaName name, LocalOllamas.Held held)
      throws ModelException, InterruptedException {
    if (held.model().origin().isRemote()) {
      throw new ModelException(
          ModelException.Code.NOT_FOUND, name + " runs in a cloud, so it has no files to copy");
    }
    List<JsonNode> tags = OllamaApi.await(held.api().tags());
    Digest id = fullId(name, held.model().origin().weights(), tags);
    Comparator<JsonNode> ownFirst =
        Comparator.comparing(tag -> !tag.path("name").asText().equals(held.model().ownName()));
    Optional<OllamaDirectory> named =
        OllamaDirectory.ask(held.api(), tags.stream().sorted(ownFirst).toList());
    OllamaDirectory directory = named.orElseGet(() -> OllamaDirectory.ofThisUser(System.getenv()));
    String why = "its manifest is not found in " + directory.models();
    try {
      Optional<OllamaManifest> manifest = directory.manifest(name, id);
      if (manifest.isPresent()) {
        return new Export(name, directory, manifest.get());
      }
    } catch (IOException e) {
      if (named.isPresent() || e instanceof AccessDeniedException) {
        throw cannotRead(model, name, id, directory, e);
      }
    } catch (ModelException e) {
      why = String.valueOf(e.getMessage());
    }
    throw new ModelException(
        ModelException.Code.INVALID,
        "Ollama %s stores %s in a layout that this node does not know (%s); %supdate Rhizome, or get the model from its registry with `rhizome model pull`"
            .formatted(
                OllamaApi.await(held.api().version()),
                name,
                why,
                named.isPresent()
                    ? "if Ollama runs in a container, mount its models at that path; otherwise "
                    : "if Ollama's models are elsewhere, set OLLAMA_MODELS for the node too; otherwise "));
  }

  /**
   * Returns the whole digest of a model's manifest, of which the node advertises only the start.
   */
  private static Digest fullId(OllamaName name, @Nullable Weights weights, List<JsonNode> tags)
      throws ModelException {
    return tags.stream()
        .filter(tag -> OllamaName.isSame(tag.path("name").asText(), name.toString()))
        .flatMap(tag -> OllamaApi.idOf(tag).stream())
        .filter(id -> weights != null && id.toString().startsWith(weights.digest()))
        .findFirst()
        .orElseThrow(() ->
            new ModelException(
                ModelException.Code.UNAVAILABLE, name + " has just changed in Ollama; try again"));
  }

  /** Reads a range of one of a model's layers. Policy is checked again for each range. */
  ByteBuffer read(NodeId asker, String model, String digest, long offset, int length)
      throws ModelException, InterruptedException {
    Weights weights = requireAllowed(asker, model).model().origin().weights();
    Export known = open.get(model);
    Export export = known != null && known.manifest().is(weights) ? known : open(asker, model);
    Layer layer =
        export
            .manifest()
            .layer(digest)
            .orElseThrow(() ->
                new ModelException(
                    ModelException.Code.NOT_FOUND,
                    "%s has no layer %s".formatted(export.name(), Excerpt.of(digest))));
    if (length <= 0 || length > MAX_RANGE_BYTES || offset < 0 || offset > layer.bytes() - length) {
      throw new ModelException(
          ModelException.Code.INVALID,
          "%d bytes at %d are no range of a layer of %d bytes, or more than %d"
              .formatted(length, offset, layer.bytes(), MAX_RANGE_BYTES));
    }
    try {
      ByteBuffer data = export.directory().read(layer, offset, length);
      transfers.counters().addServed(length);
      return data;
    } catch (IOException e) {
      throw cannotRead(model, export.name(), export.manifest().id(), export.directory(), e);
    }
  }

  private LocalOllamas.Held requireAllowed(NodeId asker, String model) throws ModelException {
    LocalOllamas.Held held =
        ollamas
            .onThisMachine(model)
            .orElseThrow(() ->
                new ModelException(
                    ModelException.Code.NOT_FOUND,
                    "no Ollama on the node's own machine has " + Excerpt.of(model)));
    Optional<String> denialReason = transfers.peers().denialReason(asker, model);
    if (denialReason.isPresent()) {
      throw new ModelException(
          ModelException.Code.FORBIDDEN,
          "policy keeps '%s' from node %s: %s"
              .formatted(model, asker.shortName(), denialReason.get()));
    }
    return held;
  }

  private ModelException cannotRead(
      String model, OllamaName name, Digest id, OllamaDirectory directory, IOException failure) {
    Problem problem =
        ProblemKind.OLLAMA_UNREADABLE.ofThisNode(
            "peers cannot copy %s, because the node cannot read Ollama's files in %s"
                .formatted(name, directory.models()),
            directory.remedy(failure));
    unreadable = new Unreadable(model, name, id, directory, problem);
    return new ModelException(ModelException.Code.LOCAL_FAULT, problem.text(), failure);
  }

  /** Ends the problem once the files can be read, or the model is gone. */
  void recheck() {
    Unreadable failed = unreadable;
    if (failed == null) {
      return;
    }
    try {
      if (ollamas.onThisMachine(failed.model()).isPresent()) {
        var _ = failed.directory().manifest(failed.name(), failed.id());
      }
      unreadable = null;
    } catch (IOException e) {
      // The remedy may have changed, if the first one opened only a part of the way.
      var _ = cannotRead(failed.model(), failed.name(), failed.id(), failed.directory(), e);
    } catch (ModelException e) {
      unreadable = null;
    }
  }

  /** Does not block. */
  Optional<Problem> problem() {
    return Optional.ofNullable(unreadable).map(Unreadable::problem);
  }
}
