// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.store.vectors.VectorFingerprint;
import io.rhizome.text.Excerpt;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which vectors the models of one engine give. A probe makes the engine load the model,
 * so callers ask only for a model that is loaded or is about to answer.
 *
 * <p>A result holds until the model's weights change or the engine has an outage. Only Ollama tells
 * every change of its weights, so the result of another engine expires. One text then renews it.
 *
 * <p>Thread-safe; does not block.
 */
public final class VectorProbes {
  /** The age at which a lasting failure, or the result of an engine other than Ollama, expires. */
  public static final long FRESH_NANOS = 10_000_000_000L;

  /** The statuses with which engines answer for a model that makes no embeddings. */
  private static final Set<Integer> NO_EMBEDDINGS = Set.of(200, 400, 404, 405, 413, 422, 501);

  private final BiFunction<EngineModel, String, CompletableFuture<EnginePage>> embed;
  private final LongSupplier clock;
  private final Map<Key, Probe> probes = new ConcurrentHashMap<>();

  private record Key(String ownName, @Nullable Weights weights) {
    static Key of(EngineModel model) {
      return new Key(model.ownName(), model.origin().weights());
    }
  }

  /**
   * The outcome of a probe.
   *
   * @param vectors null if the engine has given none
   * @param failure the reason for that
   * @param lasting whether a repeated probe would fail too
   */
  public record Result(@Nullable VectorFingerprint vectors, String failure, boolean lasting) {}

  /** A result, with the vectors that a renewal compares, and the time of its probe's end. */
  private record Outcome(Result result, List<float[]> samples, long endedNanos) {}

  /** The latest probe of a model, and the outcome of the one before it. */
  private record Probe(CompletableFuture<Outcome> outcome, @Nullable Outcome earlier) {
    @Nullable Outcome latest() {
      return outcome.getNow(earlier);
    }
  }

  /** {@code embed} posts a body to the engine's {@code /v1/embeddings}, and never fails. */
  public VectorProbes(
      BiFunction<EngineModel, String, CompletableFuture<EnginePage>> embed, LongSupplier clock) {
    this.embed = embed;
    this.clock = clock;
  }

  /** Returns the vectors that a model gave at its last probe. */
  public Optional<VectorFingerprint> known(EngineModel model) {
    return Optional.ofNullable(probes.get(Key.of(model)))
        .map(Probe::latest)
        .map(outcome -> outcome.result().vectors());
  }

  public boolean wasProbed(EngineModel model) {
    return probes.containsKey(Key.of(model));
  }

  /** Returns a model's vectors, after a probe if none is fresh. The future never fails. */
  public CompletableFuture<Result> probe(EngineModel model) {
    Key key = Key.of(model);
    Probe last = probes.get(key);
    if (last != null && (!last.outcome().isDone() || isFresh(model.origin(), last))) {
      return last.outcome().thenApply(Outcome::result);
    }
    Probe next = new Probe(new CompletableFuture<>(), last == null ? null : last.latest());
    if (last == null ? probes.putIfAbsent(key, next) != null : !probes.replace(key, last, next)) {
      return probe(model);
    }
    askNext(model, next, new ArrayList<>());
    return next.outcome().thenApply(Outcome::result);
  }

  private boolean isFresh(ModelOrigin origin, Probe ended) {
    Outcome outcome = ended.outcome().join();
    Weights weights = origin.weights();
    boolean young = clock.getAsLong() - outcome.endedNanos() < FRESH_NANOS;
    return outcome.result().vectors() == null
        ? young && outcome.result().lasting()
        : young || (weights != null && weights.source().isOllama());
  }

  /** Sends one text at a time, so that a probe takes one slot, and no padding changes a vector. */
  private void askNext(EngineModel model, Probe probe, List<float[]> samples) {
    String body =
        JsonNodeFactory.instance
            .objectNode()
            .put("model", model.requestName())
            .put("input", VectorFingerprint.TEXTS.get(samples.size()))
            .toString();
    var _ = embed.apply(model, body).thenAccept(page -> onPage(model, probe, samples, page));
  }

  private void onPage(EngineModel model, Probe probe, List<float[]> samples, EnginePage page) {
    JsonNode numbers = page.json().at("/data/0/embedding");
    Outcome earlier = probe.earlier();
    if (!numbers.isArray()) {
      fail(
          probe,
          "it answered %d %s".formatted(page.status(), Excerpt.of(page.body())),
          NO_EMBEDDINGS.contains(page.status()));
      return;
    }
    float[] vector = new float[numbers.size()];
    for (int i = 0; i < vector.length; i++) {
      vector[i] = numbers.get(i).floatValue();
    }
    samples.add(vector);
    if (samples.size() == 1 && earlier != null && isSame(earlier.samples(), vector)) {
      end(probe, earlier.result(), earlier.samples());
    } else if (samples.size() < VectorFingerprint.TEXTS.size()) {
      askNext(model, probe, samples);
    } else {
      try {
        end(probe, new Result(VectorFingerprint.of(samples), "", false), samples.subList(0, 1));
      } catch (IllegalArgumentException e) {
        end(probe, new Result(null, String.valueOf(e.getMessage()), true), List.of());
      }
    }
  }

  /** An engine's batches change the last digits of a vector. */
  private static boolean isSame(List<float[]> earlier, float[] vector) {
    if (earlier.isEmpty() || earlier.get(0).length != vector.length) {
      return false;
    }
    double gap = 0;
    double length = 0;
    for (int i = 0; i < vector.length; i++) {
      double change = vector[i] - earlier.get(0)[i];
      gap += change * change;
      length += vector[i] * vector[i];
    }
    return gap < length / 1000;
  }

  /** A renewal that gets no answer, as from a full engine, keeps the earlier result. */
  private void fail(Probe probe, String why, boolean lasting) {
    Outcome earlier = probe.earlier();
    if (earlier != null && earlier.result().vectors() != null) {
      end(probe, earlier.result(), earlier.samples());
    } else {
      end(probe, new Result(null, why, lasting), List.of());
    }
  }

  private void end(Probe probe, Result result, List<float[]> samples) {
    probe.outcome().complete(new Outcome(result, List.copyOf(samples), clock.getAsLong()));
  }

  /** Forgets all but these models, and ends the waits for the probes of the others. */
  public void retain(Collection<EngineModel> served) {
    List<Key> kept = served.stream().map(Key::of).toList();
    probes.forEach((key, probe) -> {
      if (!kept.contains(key) && probes.remove(key, probe)) {
        end(probe, new Result(null, "it has stopped answering", false), List.of());
      }
    });
  }
}
