// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Ffmpeg;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.sound.Recording;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.List;
import javax.sound.sampled.AudioFileFormat;
import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioInputStream;
import javax.sound.sampled.AudioSystem;

/**
 * Transcribes audio with a CTC model such as wav2vec2. Decoding is greedy: it takes the best letter
 * of each frame and drops repeats and blanks.
 */
final class SpeechRecognition implements ModelTask {
  static final List<String> FILES =
      List.of(
          TaskFiles.CONFIG,
          TaskFiles.PREPROCESSOR,
          TaskFiles.PROCESSOR,
          CtcVocabulary.FILE,
          TaskFiles.TOKENIZER_CONFIG);

  private static final String AUDIO = "audio";
  private static final String LOGITS = "logits";

  /** The memory that such models take grows with the square of the length. */
  private static final int MAX_SECONDS = 60;

  /** The audio of one model call with raw tensors, unless a single recording is longer. */
  private static final int SECONDS_PER_CALL = 20;

  private static final int DEFAULT_RATE = 16_000;

  private final TensorSpec input;
  private final int output;
  private final int rate;
  private final long frameSamples;
  private final boolean normalised;
  private final CtcVocabulary vocabulary;

  /** The settings of the feature extractor. */
  private record Sound(int rate, boolean normalised) {
    static Sound of(TaskFiles files) throws IOException {
      ModelSettings settings = files.preprocessor("feature_extractor", "audio_processor");
      settings.oneOf("feature_extractor_type", "Wav2Vec2FeatureExtractor");
      if (settings.size("feature_size", 1) != 1) {
        settings.refuse("feature_size", "only models that take plain samples are supported");
      }
      return new Sound(
          settings.size("sampling_rate", DEFAULT_RATE), settings.flag("do_normalize", true));
    }
  }

  SpeechRecognition(TaskFiles files, Manifest manifest) throws IOException {
    Sound sound = Sound.of(files);
    this.input = manifest.inputs().get(0);
    this.output = FloatTensors.find(manifest.outputs(), LOGITS, 3);
    this.rate = sound.rate();
    this.frameSamples = frameSamples(files.config());
    this.normalised = sound.normalised();
    this.vocabulary = new CtcVocabulary(files);
  }

  /** Returns the samples that the convolutions need for one frame: 400 for wav2vec2. */
  private static long frameSamples(ModelConfig config) {
    JsonNode kernels = config.json().path("conv_kernel");
    long samples = 1;
    for (int i = kernels.size() - 1; i >= 0; i--) {
      samples =
          (samples - 1) * config.json().path("conv_stride").path(i).asInt(1)
              + kernels.path(i).asInt(1);
    }
    return samples;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec samples = inputs.get(0);
    if (inputs.size() != 1 || samples.datatype() != Datatype.FP32 || samples.shape().size() != 2) {
      throw new IllegalArgumentException("its inputs " + inputs + " are not samples of sound");
    }
    FloatTensors.find(outputs, LOGITS, 3);
    var unusedVocabulary = new CtcVocabulary(files);
    var unusedSound = Sound.of(files);
    List<Long> batch = List.of(samples.shape().get(0));
    return new TaskSpec(
        TaskType.SPEECH_RECOGNITION.id(),
        List.of(new TensorSpec(AUDIO, Datatype.BYTES, batch)),
        List.of(new TensorSpec(TaskOutputs.TEXT, Datatype.BYTES, batch)));
  }

  /** Names what differs from transformers, for whoever pushes the model. */
  static List<String> notes(TaskFiles files) throws IOException {
    for (String file : List.of(TaskFiles.PROCESSOR, TaskFiles.PREPROCESSOR)) {
      if (files.settings(file).text("processor_class", "").endsWith("WithLM")) {
        return List.of(
            "warning: %s: 'processor_class' asks for a language model, which is not used; transcripts are those of transformers without pyctcdecode"
                .formatted(file));
      }
    }
    return List.of();
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    List<ByteBuffer> files = ByteStrings.elements(inputs.get(0));
    // Each runs alone. The model has no mask, so it would hear padding as a part of the recording.
    String[] texts = new String[files.size()];
    model.runParts(
        texts.length,
        i -> {
          float[] samples;
          // A single request must not take all of the few ffmpeg processes.
          synchronized (texts) {
            model.requireWanted();
            samples = read(files.get(i), i);
          }
          Tensor sound = FloatTensors.ofRows(input.name(), List.of(samples));
          texts[i] =
              samples.length < frameSamples
                  ? ""
                  : transcribe(model.run(List.of(sound)).get(output), i);
        });
    return List.of(
        ByteStrings.ofTexts(TaskOutputs.TEXT, List.of((long) texts.length), List.of(texts)));
  }

  private float[] read(ByteBuffer file, int index) throws InferenceException {
    try {
      return normalise(Recording.read(file, rate, MAX_SECONDS));
    } catch (IllegalArgumentException e) {
      throw new InferenceException(
          Ffmpeg.codeOf(e),
          "input '%s': element %d: %s".formatted(AUDIO, index, e.getMessage()),
          e);
    }
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    long samples = tensors.get(0).shape().get(1);
    return new RowCost(RowCost.rowsWithin((long) SECONDS_PER_CALL * rate, samples), 0);
  }

  /** Scales samples in place to a mean of 0 and a deviation of 1; silence stays silence. */
  private float[] normalise(float[] samples) {
    if (!normalised) {
      return samples;
    }
    double mean = 0;
    double square = 0;
    for (float sample : samples) {
      mean += sample;
      square += (double) sample * sample;
    }
    mean /= samples.length;
    // In 32 bits, as in transformers, the processor scales many samples at once.
    float centre = (float) mean;
    float deviation = (float) Math.sqrt(square / samples.length - mean * mean + 1e-7);
    for (int i = 0; i < samples.length; i++) {
      samples[i] = (samples[i] - centre) / deviation;
    }
    return samples;
  }

  private String transcribe(Tensor logits, int recording) throws InferenceException {
    int classes = Math.toIntExact(logits.shape().get(2));
    FloatBuffer scores = FloatTensors.elements(logits);
    int[] best = new int[Math.toIntExact(logits.shape().get(1))];
    for (int frame = 0; frame < best.length; frame++) {
      float[] letters = FloatTensors.row(scores, frame, classes);
      FloatTensors.requireScores(letters, recording);
      best[frame] = FloatTensors.highest(letters, classes);
    }
    return vocabulary.spell(best);
  }

  /** A second of silence: speech models take no shorter recordings. */
  @Override
  public List<Tensor> example() {
    return List.of(ByteStrings.tensor(AUDIO, List.of(1L), List.of(silence(DEFAULT_RATE))));
  }

  /** Returns a silent WAV file. */
  private static byte[] silence(int samples) {
    AudioFormat format = new AudioFormat(DEFAULT_RATE, Short.SIZE, 1, true, false);
    InputStream zeros = new ByteArrayInputStream(new byte[samples * Short.BYTES]);
    ByteArrayOutputStream wav = new ByteArrayOutputStream();
    try {
      AudioSystem.write(
          new AudioInputStream(zeros, format, samples), AudioFileFormat.Type.WAVE, wav);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return wav.toByteArray();
  }
}
