// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.ollama;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.core.engines.Weights;
import io.rhizome.node.core.models.download.SharedTransfers;
import io.rhizome.node.core.models.support.ModelException;
import io.rhizome.node.features.ollama.OllamaManifest.Layer;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.nio.ByteBuffer;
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
      String model, OllamaName name, OllamaDirectory directory, Problem problem) {}

  OllamaExports(LocalOllamas ollamas, SharedTransfers transfers) {
    this.ollamas = ollamas;
    this.transfers = transfers;
  }

  /** Finds the files of a model that a peer may get. */
  Export open(NodeId asker, String model) throws ModelException, InterruptedException {
    LocalOllamas.Held held = requireAllowed(asker, model);
    OllamaName name = OllamaName.parse(held.model().ownName());
    OllamaDirectory directory =
        OllamaDirectory.of(OllamaApi.await(held.api().modelfile(held.model().ownName())))
            .orElseThrow(
                () ->
                    new ModelException(
                        ModelException.Code.NOT_FOUND, "Ollama names no file of " + name));
    OllamaManifest manifest;
    try {
      manifest = directory.manifest(name);
    } catch (IOException e) {
      throw cannotRead(model, name, directory, e);
    }
    if (!manifest.is(held.model().origin().weights())) {
      throw new ModelException(
          ModelException.Code.UNAVAILABLE, name + " has just changed in Ollama; try again");
    }
    if (open.size() >= MAX_OPEN) {
      open.clear();
    }
    Export export = new Export(name, directory, manifest);
    open.put(model, export);
    return export;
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
            .orElseThrow(
                () ->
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
      throw cannotRead(model, export.name(), export.directory(), e);
    }
  }

  private LocalOllamas.Held requireAllowed(NodeId asker, String model) throws ModelException {
    LocalOllamas.Held held =
        ollamas
            .onThisMachine(model)
            .orElseThrow(
                () ->
                    new ModelException(
                        ModelException.Code.NOT_FOUND,
                        "no Ollama on the node's own machine has " + Excerpt.of(model)));
    Optional<String> objection = transfers.peers().objection(asker, model);
    if (objection.isPresent()) {
      throw new ModelException(
          ModelException.Code.FORBIDDEN,
          "policy keeps '%s' from node %s: %s"
              .formatted(model, asker.shortName(), objection.get()));
    }
    return held;
  }

  private ModelException cannotRead(
      String model, OllamaName name, OllamaDirectory directory, IOException failure) {
    Problem problem =
        ProblemKind.OLLAMA_UNREADABLE.ofThisNode(
            "peers cannot copy %s, because the node cannot read Ollama's files in %s"
                .formatted(name, directory.models()),
            directory.remedy(failure));
    unreadable = new Unreadable(model, name, directory, problem);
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
        var unused = failed.directory().manifest(failed.name());
      }
      unreadable = null;
    } catch (IOException e) {
      // The remedy may have changed, if the first one opened only a part of the way.
      var unused = cannotRead(failed.model(), failed.name(), failed.directory(), e);
    } catch (ModelException e) {
      unreadable = null;
    }
  }

  /** Does not block. */
  Optional<Problem> problem() {
    return Optional.ofNullable(unreadable).map(Unreadable::problem);
  }
}
