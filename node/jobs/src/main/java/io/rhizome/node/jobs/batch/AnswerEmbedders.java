// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.jobs.Embedders;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.vectors.VectorFingerprint;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Describes an answer's embedder by its label, such as {@code minilm:2}, a space, and its
 * fingerprint if that is known. Two embedders fit if their fingerprints match. Without both
 * fingerprints, their labels must be equal. A fingerprint that was recorded later counts too.
 *
 * @param stored returns the fingerprint of a stored model's version
 * @param exempt tests whether a version's vectors are never compared, as it takes tensors; may
 *     block
 */
record AnswerEmbedders(
    BiFunction<String, Long, Optional<VectorFingerprint>> stored, BiPredicate<String, Long> exempt)
    implements Embedders {
  /** The parameter that marks a batch line's vectors. It holds an engine's fingerprint, if any. */
  static final String PARAMETER = "rhizome_vectors";

  private static final Set<String> OUTPUTS =
      Set.of(TaskOutputs.EMBEDDING, TaskOutputs.RAW_EMBEDDING);

  private static final Pattern STORED_LABEL = Pattern.compile("(.+):(\\d{1,18})");

  @Override
  public Optional<String> of(byte[] answer) {
    ModelInferResponse response;
    try {
      response = RawMessages.inferResponse(answer);
    } catch (IOException e) {
      return Optional.empty();
    }
    AnsweringModel model = AnsweringModel.of(response);
    boolean embeds =
        response.containsParameters(PARAMETER)
            || response.getOutputsList().stream().anyMatch(out -> OUTPUTS.contains(out.getName()));
    // An engine behind a node of release 0.6 is not named.
    if (!embeds || model.versionOrWeights().isEmpty()) {
      return Optional.empty();
    }
    String told =
        response
            .getParametersOrDefault(PARAMETER, InferParameter.getDefaultInstance())
            .getStringParam();
    String label = model.toString().replaceAll("[\\s,]", "_");
    return Optional.of(
        label + " " + vectorsOf(label + " " + told).map(VectorFingerprint::toText).orElse(""));
  }

  @Override
  public Optional<String> denialReason(String first, String other) {
    boolean fits =
        vectorsOf(first)
            .flatMap(kept -> vectorsOf(other).map(kept::matches))
            .orElseGet(() ->
                labelOf(first).equals(labelOf(other)) || lookUp(other, exempt::test).orElse(false));
    return fits
        ? Optional.empty()
        : Optional.of(
            "the job holds vectors of %s, but its name has since got others, of %s, which would spoil a search index; submit a new job, or move the name back and run `rhizome job retry`"
                .formatted(labelOf(first), labelOf(other)));
  }

  private static String labelOf(String embedder) {
    return embedder.split(" ", 2)[0];
  }

  private Optional<VectorFingerprint> vectorsOf(String embedder) {
    return VectorFingerprint.parse(embedder.substring(embedder.indexOf(' ') + 1))
        .or(() -> lookUp(embedder, stored).flatMap(recorded -> recorded));
  }

  /** Asks about the model and version in an embedder's label; empty if it names no version. */
  private static <T> Optional<T> lookUp(String embedder, BiFunction<String, Long, T> source) {
    Matcher label = STORED_LABEL.matcher(labelOf(embedder));
    return label.matches()
        ? Optional.of(source.apply(label.group(1), Long.parseLong(label.group(2))))
        : Optional.empty();
  }
}
