// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.engines.AttachedOllama;
import io.rhizome.node.engines.ollama.LocalOllamas.Held;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.models.download.TransferPeers;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.store.Digest;
import io.rhizome.text.Excerpt;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations on the models of this node's Ollamas. Each takes Ollama's name for a model or that
 * of the mesh, and fails with a {@link ModelException}. Thread-safe; does not block.
 */
public final class OllamaModels {
  private static final Logger log = LoggerFactory.getLogger(OllamaModels.class);

  /** Stands for a manifest that this node has not seen. */
  private static final Digest UNKNOWN = Digest.of(new byte[Digest.BYTES]);

  private final LocalOllamas ollamas;
  private final Supplier<MembershipView> membership;
  private final TransferPeers rules;
  private final PeerCopies copies;
  private final Arrivals arrivals;

  OllamaModels(
      LocalOllamas ollamas,
      Supplier<MembershipView> membership,
      TransferPeers rules,
      PeerCopies copies,
      Arrivals arrivals) {
    this.ollamas = ollamas;
    this.membership = membership;
    this.rules = rules;
    this.copies = copies;
    this.arrivals = arrivals;
  }

  /** Returns whether an Ollama of the mesh has a model of this name, and no node stores one. */
  public boolean has(String name) {
    String model = meshName(name);
    return !EngineResidency.isStored(model, membership.get())
        && (!holders(model).isEmpty() || !ollamas.holding(model).isEmpty());
  }

  /** Returns whether an Ollama of this node has a model. */
  public boolean isHere(String name) {
    return !ollamas.holding(meshName(name)).isEmpty();
  }

  /** Loads a model into Ollama's memory. Copies it from a peer first, if it is not here. */
  public CompletableFuture<Void> load(String name, Consumer<LoadProgress> progress) {
    String model = meshName(name);
    return copy(model, progress)
        .thenCompose(copied -> {
          Held held = ollamas.holding(model).stream().findFirst().orElse(null);
          if (held == null) {
            return CompletableFuture.failedFuture(notHere(name));
          }
          progress.accept(stage(LoadProgress.Stage.LOADING));
          AttachedOllama ollama = held.api().ollama();
          BooleanSupplier loaded =
              () -> ollama.model(model).filter(EngineModel::loaded).isPresent();
          return held.api().load(held.model()).thenCompose(done -> held.api().awaitProbe(loaded));
        })
        .thenRun(() -> progress.accept(stage(LoadProgress.Stage.READY)));
  }

  /** Copies a model from a peer, unless it is here. */
  CompletableFuture<Void> copy(String model, Consumer<LoadProgress> progress) {
    if (!ollamas.holding(model).isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return arrivals.await(
        model,
        step -> {
          OllamaApi target = requireReceiver(model);
          List<Holder> holders = copies.holders(model);
          if (holders.isEmpty()) {
            throw new ModelException(
                ModelException.Code.UNAVAILABLE,
                "'%s' is only on machines that are away: %s; start one of them"
                    .formatted(model, Holder.names(holders(model))));
          }
          copy(copies.find(holders, target), target, step);
        },
        progress);
  }

  /**
   * Returns whether Ollama has a model now, which the node may not have seen yet. Fails for another
   * spelling: the mesh tells {@code Mine} from {@code mine}, but Ollama would overwrite it.
   */
  private static boolean hasAlready(OllamaApi target, String name)
      throws ModelException, InterruptedException {
    for (String listed : OllamaApi.await(target.names())) {
      if (listed.equals(name)) {
        return true;
      }
      if (OllamaName.isSame(listed, name)) {
        throw new ModelException(
            ModelException.Code.LOCAL_FAULT,
            "a copy of %s would replace %s in this machine's Ollama; rename or delete that first"
                .formatted(name, listed));
      }
    }
    return false;
  }

  /**
   * Does what {@code ollama pull} does, but asks peers before the model's registry. If the model is
   * here, only the registry may replace it, because either side may have customised it. A peer with
   * newer weights then supplies the layers. Cancelling the future stops the download.
   *
   * @param insecure lets Ollama use a registry without TLS
   */
  public CompletableFuture<Void> pull(
      String name, boolean insecure, Consumer<LoadProgress> progress) {
    String model = meshName(name);
    return arrivals.await(
        model,
        step -> {
          pullNow(OllamaName.parse(name), model, insecure, step);
          step.accept(stage(LoadProgress.Stage.READY));
        },
        progress);
  }

  private void pullNow(
      OllamaName name, String model, boolean insecure, Consumer<LoadProgress> progress)
      throws ModelException, InterruptedException {
    Held own = ollamas.onThisMachine(model).orElse(null);
    OllamaApi first = requireReceiver(model);
    OllamaApi target = own == null ? first : own.api();
    boolean prefersMlx = PeerCopies.prefersMlx(target);
    List<Holder> newer =
        copies.holders(model).stream()
            .filter(holder ->
                own == null
                    ? prefersMlx || !holder.origin().isMlx()
                    : isNewer(holder.origin(), own.model().origin()))
            .toList();
    PeerCopies.Source source = null;
    String ofPeers =
        own == null && newer.isEmpty() && !copies.holders(model).isEmpty()
            ? ". Peers have it only for MLX, as on a Mac"
            : "";
    try {
      source = newer.isEmpty() ? null : copies.find(newer, target);
    } catch (ModelException e) {
      if (e.code() == ModelException.Code.FORBIDDEN) {
        throw e;
      }
      log.warn("{} comes from its registry, because no peer sends it: {}", name, e.getMessage());
      ofPeers = ". No peer sends it either: " + e.getMessage();
    }
    if (source != null && own == null) {
      copy(source, target, progress);
      return;
    }
    String ownName = own == null ? name.toString() : own.model().ownName();
    requireOffered(target, ownName, model);
    if (source == null) {
      pullFromRegistry(target, ownName, insecure, progress, ofPeers);
    } else {
      String advice =
          ". This machine keeps its own; to replace that with the one on %s, delete it and pull again"
              .formatted(Holder.names(newer));
      AtomicBoolean copied = new AtomicBoolean();
      try {
        copies.copy(
            source,
            target,
            progress,
            arrived -> {
              copied.set(true);
              pullFromRegistry(target, ownName, insecure, progress, advice);
            });
      } catch (ModelException e) {
        if (copied.get() || e.code() == ModelException.Code.FORBIDDEN) {
          throw e;
        }
        log.warn("{} is updated without a peer's layers: {}", name, e.getMessage());
        pullFromRegistry(target, ownName, insecure, progress, "");
      }
    }
    OllamaApi.await(target.awaitProbe(() -> target.ollama().model(model).isPresent()));
  }

  private static void pullFromRegistry(
      OllamaApi target,
      String ownName,
      boolean insecure,
      Consumer<LoadProgress> progress,
      String advice)
      throws ModelException, InterruptedException {
    AttachedOllama.Answer answer = download(target, ownName, insecure, progress);
    if (!answer.isOk()) {
      throw new ModelException(
          ModelException.Code.LOCAL_FAULT,
          "Ollama cannot pull %s: %s%s".formatted(ownName, answer.error(), advice));
    }
  }

  private static boolean isNewer(ModelOrigin other, ModelOrigin own) {
    return !Objects.equals(other.weights(), own.weights())
        && other.isMlx() == own.isMlx()
        && other.createdSeconds() >= own.createdSeconds();
  }

  private static AttachedOllama.Answer download(
      OllamaApi target, String name, boolean insecure, Consumer<LoadProgress> progress)
      throws ModelException, InterruptedException {
    PullProgress sum = new PullProgress();
    return OllamaApi.await(
        target.pull(
            name,
            insecure,
            line -> {
              if (sum.read(line)) {
                long done = sum.doneBytes();
                progress.accept(
                    new LoadProgress(
                        LoadProgress.Stage.FETCHING,
                        done,
                        sum.totalBytes(),
                        done,
                        0,
                        UNKNOWN,
                        EngineResidency.VERSION));
              }
            }));
  }

  private void copy(PeerCopies.Source source, OllamaApi target, Consumer<LoadProgress> progress)
      throws ModelException, InterruptedException {
    String name = source.name().toString();
    requireOffered(target, name, source.model());
    if (!hasAlready(target, name)) {
      copies.copy(
          source,
          target,
          progress,
          arrived -> {
            if (!hasAlready(target, name)) {
              OllamaApi.await(target.copy(arrived, name));
            }
          });
    }
    OllamaApi.await(
        target.awaitProbe(() ->
            target
                .ollama()
                .model(source.model())
                .filter(model -> source.manifest().is(model.origin().weights()))
                .isPresent()));
  }

  /** Returns the Ollama that gets a model, if policy lets the model be here. */
  private OllamaApi requireReceiver(String model) throws ModelException {
    OllamaApi target =
        ollamas
            .receiver()
            .orElseThrow(() ->
                new ModelException(
                    ModelException.Code.LOCAL_FAULT,
                    "no Ollama runs on this node's machine, so '%s' has nowhere to go; start one, and see `rhizome engine ls`"
                        .formatted(model)));
    Optional<String> denialReason = rules.denialReason(rules.self(), model);
    if (denialReason.isPresent()) {
      throw new ModelException(
          ModelException.Code.FORBIDDEN,
          "policy keeps '%s' from this node: %s".formatted(model, denialReason.get()));
    }
    return target;
  }

  /**
   * Requires that a model keeps its name in the mesh. Under another it would escape its Routes, and
   * a peer could overwrite any model here.
   */
  private static void requireOffered(OllamaApi target, String ownName, String model)
      throws ModelException {
    if (target.ollama().meshName(ownName).filter(model::equalsIgnoreCase).isEmpty()) {
      throw new ModelException(
          ModelException.Code.LOCAL_FAULT,
          "this node would not offer %s as '%s'; attach its Ollama with `--name %s=%s`, and with that name in `--only` if it has such a list"
              .formatted(ownName, model, model, ownName));
    }
  }

  /** Stops the pull or copy of a model. Returns false if none is running. */
  public boolean cancelArrival(String name) {
    return arrivals.cancel(meshName(name));
  }

  /** Frees the memory of a model, and returns the number of Ollamas that have it. */
  public CompletableFuture<Integer> unload(String name) {
    return onEach(name, held -> held.api().unload(held.model()));
  }

  /** Unloads a model for a peer at which a client has stopped it. */
  CompletableFuture<Integer> unloadFor(NodeRights peer, String name) {
    return mayStop(peer, meshName(name))
        ? unload(name)
        : CompletableFuture.failedFuture(
            new ModelException(
                ModelException.Code.FORBIDDEN,
                "the caller's rights include no client that may stop " + Excerpt.of(name)));
  }

  /** Only callers without a tenant, and the default tenant, may stop a model. */
  static boolean mayStop(NodeRights peer, String model) {
    return peer.denialReason("", model) == null
        || peer.denialReason(ApiKey.DEFAULT_TENANT, model) == null;
  }

  /** Deletes a model from this node's Ollamas, and returns their number. */
  public CompletableFuture<Integer> remove(String name) {
    String model = meshName(name);
    return onEach(name, held -> name.equals(model) ? remove(model, held) : removeNamed(name, held));
  }

  /** Does what {@code ollama rm} does, in this machine's Ollama only. */
  CompletableFuture<Void> removeOnThisMachine(String name) {
    return onThisMachine(name, held -> removeNamed(name, held));
  }

  /**
   * Deletes a model only if Ollama itself calls it so. Different models, such as {@code a:1b} and
   * {@code a-1b:latest}, can have one name in the mesh.
   */
  private CompletableFuture<Void> removeNamed(String name, Held held) {
    String ownName = held.model().ownName();
    if (OllamaName.isSame(name, ownName)) {
      return remove(meshName(name), held);
    }
    return CompletableFuture.failedFuture(
        new ModelException(
            ModelException.Code.NOT_FOUND,
            "nothing was deleted, because %s stands for Ollama's model %s here; give that name if you mean it"
                .formatted(Excerpt.of(name), Excerpt.of(ownName))));
  }

  private static CompletableFuture<Void> remove(String model, Held held) {
    OllamaApi api = held.api();
    return api.unload(held.model())
        .thenCompose(done -> api.delete(held.model().ownName()))
        .thenCompose(done -> api.awaitProbe(() -> api.ollama().model(model).isEmpty()));
  }

  /** Does what {@code ollama cp} does, in this machine's Ollama only. */
  CompletableFuture<Void> addName(String name, String second) {
    return onThisMachine(
        name,
        held ->
            held.api()
                .copy(held.model().ownName(), second)
                .thenCompose(done ->
                    held.api().awaitProbe(() -> !ollamas.holding(meshName(second)).isEmpty())));
  }

  private CompletableFuture<Void> onThisMachine(
      String name, Function<Held, CompletableFuture<Void>> operation) {
    return ollamas
        .onThisMachine(meshName(name))
        .map(operation)
        .orElseGet(() -> CompletableFuture.failedFuture(notHere(name)));
  }

  private CompletableFuture<Integer> onEach(
      String name, Function<Held, CompletableFuture<Void>> operation) {
    List<Held> all = ollamas.holding(meshName(name));
    return all.isEmpty()
        ? CompletableFuture.failedFuture(notHere(name))
        : CompletableFuture.allOf(all.stream().map(operation).toArray(CompletableFuture<?>[]::new))
            .thenApply(done -> all.size());
  }

  private ModelException notHere(String name) {
    List<Holder> holders = holders(meshName(name));
    return new ModelException(
        ModelException.Code.NOT_FOUND,
        holders.isEmpty()
            ? "model %s not found".formatted(Excerpt.of(name))
            : "%s is not in this machine's Ollama, but on %s; `ollama pull` copies it here, and an operator removes it there with `rhizome model rm MODEL --on MACHINE`"
                .formatted(Excerpt.of(name), Holder.names(holders)));
  }

  private List<Holder> holders(String model) {
    return Holder.of(model, membership.get());
  }

  /** Returns the mesh's spelling of a name. */
  private String meshName(String name) {
    String shortest = OllamaName.shorten(name);
    String model =
        ollamas.attached().get().stream()
            .flatMap(ollama ->
                ollama.meshName(shortest).filter(own -> ollama.model(own).isPresent()).stream())
            .findFirst()
            .orElseGet(() -> ModelNaming.meshName(shortest));
    return holders(model).stream().map(Holder::model).findFirst().orElse(model);
  }

  private static LoadProgress stage(LoadProgress.Stage stage) {
    return new LoadProgress(stage, 0, 0, 0, 0, UNKNOWN, EngineResidency.VERSION);
  }
}
