// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponseWriter;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.engines.AttachedOllama;
import io.rhizome.node.engines.ollama.OllamaManifest.Layer;
import io.rhizome.node.engines.probe.ArrivingCopies;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies one model into this machine's Ollama. Ollama pulls it under a temporary name, and a {@link
 * LastStep} gives it its own. Only a pull keeps the manifest's bytes, and so the model's ID.
 * Blocks; one copy runs at a time.
 */
final class ModelCopy {
  private static final Logger log = LoggerFactory.getLogger(ModelCopy.class);

  /** Smaller layers are uploaded, because Ollama's pull takes a second for each layer. */
  private static final int MAX_UPLOAD_BYTES = 1 << 20;

  /** A name with a port, like that of a pull. No model has it. */
  private static final String TRIAL_NAME = "127.0.0.1:1/" + ArrivingCopies.PREFIX + "trial/model";

  /** Before 0.33, Ollama downloads weights for MLX even if it cannot run them. */
  private static final int CHECKS_MLX_SINCE = 33;

  /** The time in which Ollama hangs up if it wants only the head of a response. */
  private static final long HANG_UP_MILLIS = 250;

  /** The time in which Ollama reads a range, unless it hangs. */
  private static final long READ_SECONDS = 120;

  /** The time in which Ollama reports on a download that it has begun. */
  private static final long REPORT_SECONDS = 10;

  private static final int MAX_PULLS = 3;

  /** Allows for the copy from all holders, and then for two holders that send wrong bytes. */
  private static final int MAX_WRONG_COPIES = 4;

  private final OllamaApi api;
  private final OllamaManifest manifest;
  private final LayerReader reader;
  private final EventLoops loops;
  private final Consumer<LoadProgress> listener;
  private final Set<Digest> unverified;
  private final PullProgress progress = new PullProgress();

  /** Completes when the progress includes what Ollama has kept of an interrupted copy. */
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();

  /** Uses a model that has arrived. Layers that no other name refers to are deleted afterwards. */
  interface LastStep {
    void run(String temporaryName) throws ModelException, InterruptedException;
  }

  /**
   * Prepares a copy.
   *
   * @param unverified the models of which Ollama may have wrong layers; outlives the copy. Ollama
   *     deletes only the first wrong layer of a pull, and later trusts the ones after it.
   */
  ModelCopy(
      OllamaApi api,
      OllamaManifest manifest,
      LayerReader reader,
      EventLoops loops,
      Set<Digest> unverified,
      Consumer<LoadProgress> listener) {
    this.api = api;
    this.manifest = manifest;
    this.reader = reader;
    this.loops = loops;
    this.unverified = unverified;
    this.listener = listener;
  }

  void run(LastStep last) throws ModelException, InterruptedException {
    if (manifest.needsMlx()
        && !PeerCopies.APPLE_SILICON
        && OllamaApi.isBefore(CHECKS_MLX_SINCE, OllamaApi.await(api.version()))) {
      throw lacksMlx();
    }
    String temporaryName = fetchVerified();
    try {
      last.run(temporaryName);
    } finally {
      deleteTemporaryNames();
    }
  }

  /** Fetches the model until its digests are right, and returns its temporary name. */
  private String fetchVerified() throws ModelException, InterruptedException {
    int wrongCopies = 0;
    while (true) {
      int pulledLayers = 0;
      try {
        pulledLayers = uploadSmallLayers();
        String temporaryName = pullLargeLayers();
        if (!unverified.contains(manifest.id())) {
          return temporaryName;
        }
        deleteTemporaryNames();
        unverified.remove(manifest.id());
      } catch (ModelException e) {
        if (isWrongDigest(e) && pulledLayers > 1 && !manifest.hasTensors()) {
          unverified.add(manifest.id());
        }
        if (!isWrongDigest(e) || ++wrongCopies == MAX_WRONG_COPIES || !reader.distrustSenders()) {
          throw e;
        }
        log.warn("a holder sent wrong bytes, so one sends at a time: {}", e.getMessage());
      }
    }
  }

  /** Ollama has only these words for it. A peer's words come with other codes. */
  private static boolean isWrongDigest(ModelException failure) {
    return failure.code() == ModelException.Code.LOCAL_FAULT
        && String.valueOf(failure.getMessage()).contains("digest mismatch");
  }

  /** Returns the number of layers that Ollama still lacks. */
  private int uploadSmallLayers() throws ModelException, InterruptedException {
    int missing = 0;
    for (Layer layer : manifest.layers()) {
      if (OllamaApi.await(api.hasLayer(layer.digest())) || uploadIfSmall(layer)) {
        progress.set(layer.digest(), layer.bytes(), layer.bytes());
      } else {
        missing++;
      }
    }
    report();
    return missing;
  }

  /** Returns the temporary name of the model. */
  private String pullLargeLayers() throws ModelException, InterruptedException {
    for (int pulls = 1; ; pulls++) {
      try (LoopbackRegistry registry = new LoopbackRegistry(manifest, loops)) {
        AttachedOllama.Answer answer = pull(registry);
        if (pulls < MAX_PULLS && joinedCancelledDownload(answer)) {
          continue;
        }
        if (!answer.isOk() && answer.error().contains("MLX")) {
          throw lacksMlx();
        }
        OllamaApi.await(OllamaApi.requireOk(answer));
        return registry.modelName();
      }
    }
  }

  /**
   * Before 0.40, Ollama makes a directory of a registry's host and port, and Windows forbids the
   * colon. A pull finds that out after its last layer. A copy of a missing model does so at once,
   * because it makes the directory first. Ollama removes that directory at its next deletion.
   */
  static void requireNamesWithPorts(OllamaApi api) throws ModelException, InterruptedException {
    try {
      OllamaApi.await(api.copy(TRIAL_NAME + ":from", TRIAL_NAME + ":to"));
    } catch (ModelException e) {
      if (String.valueOf(e.getMessage()).contains("mkdir ")) {
        throw new ModelException(
            ModelException.Code.LOCAL_FAULT,
            "Ollama %s cannot store a peer's model (%s); on Windows, update Ollama to 0.40 or newer"
                .formatted(OllamaApi.await(api.version()), e.getMessage()));
      }
    }
  }

  private ModelException lacksMlx() throws ModelException, InterruptedException {
    return new ModelException(
        ModelException.Code.LOCAL_FAULT,
        "the peer has this model for MLX, as on a Mac, which Ollama %s on this machine does not run; `rhizome model pull` gets this machine's own form from the registry"
            .formatted(OllamaApi.await(api.version())));
  }

  /** In Ollama 0.24, a pull just after a cancelled one can end with that one's error. */
  private static boolean joinedCancelledDownload(AttachedOllama.Answer answer) {
    return !answer.isOk() && String.valueOf(answer.error()).contains("context canceled");
  }

  /** Also deletes the name of an earlier copy whose node crashed in its last moment. */
  private void deleteTemporaryNames() throws ModelException, InterruptedException {
    for (String listed : OllamaApi.await(api.names())) {
      if (ArrivingCopies.isArriving(listed)) {
        OllamaApi.await(api.delete(listed));
      }
    }
  }

  private boolean uploadIfSmall(Layer layer) throws ModelException, InterruptedException {
    // Ollama pulls small tensors quickly, and may yet refuse them.
    if (layer.bytes() > MAX_UPLOAD_BYTES || manifest.hasTensors()) {
      return false;
    }
    List<ByteString> ranges = new ArrayList<>();
    reader.read(layer.digest(), 0, layer.bytes(), ranges::add);
    OllamaApi.await(api.putLayer(layer.digest(), ByteString.copyFrom(ranges).toByteArray()));
    return true;
  }

  private AttachedOllama.Answer pull(LoopbackRegistry registry)
      throws ModelException, InterruptedException {
    long spareBytes = spareBytes();
    CompletableFuture<AttachedOllama.Answer> pull =
        api.pull(
            registry.modelName(),
            true,
            line -> {
              if (progress.read(line)) {
                report();
                if (line.path("completed").asLong() < line.path("total").asLong()) {
                  resumed.complete(null);
                }
              }
            });
    var _ = pull.whenComplete((answer, failure) -> registry.endRequests());
    try {
      for (var part = registry.next(); part.isPresent(); part = registry.next()) {
        requireRoom(spareBytes);
        send(part.get());
      }
      AttachedOllama.Answer answer = OllamaApi.await(pull);
      if (!answer.isOk() && !registry.wasAsked()) {
        throw new ModelException(
            ModelException.Code.LOCAL_FAULT,
            "Ollama does not reach its node at 127.0.0.1 (%s); if either runs in a container, give it the host's network"
                .formatted(answer.error()));
      }
      return answer;
    } finally {
      // Ollama keeps the bytes that it has if the pull is cancelled.
      pull.cancel(false);
    }
  }

  /** Returns the room on Ollama's disk, or {@link Long#MAX_VALUE} if it is unknown. */
  private long spareBytes() throws InterruptedException {
    try {
      List<JsonNode> tags = OllamaApi.await(api.tags());
      OllamaDirectory usual = OllamaDirectory.ofThisUser(System.getenv());
      return OllamaDirectory.ask(api, tags)
          .or(() -> usual.holdsOneOf(tags) ? Optional.of(usual) : Optional.empty())
          .map(directory -> directory.spareBytes().orElse(Long.MAX_VALUE))
          .orElse(Long.MAX_VALUE);
    } catch (ModelException e) {
      return Long.MAX_VALUE;
    }
  }

  private void requireRoom(long spareBytes) throws ModelException, InterruptedException {
    if (missingBytes() > spareBytes) {
      var _ = succeeds(resumed, REPORT_SECONDS, TimeUnit.SECONDS);
    }
    if (missingBytes() > spareBytes) {
      throw new ModelException(
          ModelException.Code.FULL,
          "the copy needs %d MiB, but Ollama's disk has only %d MiB to spare; delete files there, or a model with `ollama rm`"
              .formatted((missingBytes() >> 20) + 1, spareBytes >> 20));
    }
  }

  private long missingBytes() {
    return manifest.totalBytes() - progress.doneBytes();
  }

  private void send(LoopbackRegistry.Part part) throws ModelException, InterruptedException {
    HttpResponseWriter body = part.body();
    if (part.mayHangUp()) {
      var _ = succeeds(body.whenComplete(), HANG_UP_MILLIS, TimeUnit.MILLISECONDS);
    }
    if (!body.isOpen() || (part.unsentHead() != null && !body.tryWrite(part.unsentHead()))) {
      return;
    }
    reader.read(
        part.layer().digest(),
        part.start(),
        part.end(),
        data ->
            body.tryWrite(HttpData.wrap(data.toByteArray()))
                && succeeds(body.whenConsumed(), READ_SECONDS, TimeUnit.SECONDS));
    body.close();
  }

  private static boolean succeeds(CompletableFuture<?> step, long limit, TimeUnit unit)
      throws InterruptedException {
    try {
      step.get(limit, unit);
      return true;
    } catch (ExecutionException | TimeoutException | CancellationException e) {
      return false;
    }
  }

  private void report() {
    long total = manifest.totalBytes();
    long done = Math.min(total, progress.doneBytes());
    listener.accept(
        new LoadProgress(
            done < total ? LoadProgress.Stage.FETCHING : LoadProgress.Stage.VERIFYING,
            done,
            total,
            reader.receivedBytes(),
            done < total ? reader.holdersAsked() : 0,
            manifest.id(),
            EngineResidency.VERSION));
  }
}
