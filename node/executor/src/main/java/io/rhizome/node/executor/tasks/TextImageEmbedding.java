// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.BatchRows;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.TaskOptions;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Embeds texts and images with a model that has an encoder for each, such as CLIP or SigLIP. The
 * vectors have length 1, as {@code text_embeds} and {@code image_embeds} have in transformers.
 *
 * <p>The model's file takes tokens and pixels in every call, so the kind that a call lacks gets a
 * placeholder. A converted file runs only the text's encoder if its images have one pixel, and only
 * the image's otherwise. Optimum's export always runs both, and needs a placeholder of full size.
 */
final class TextImageEmbedding implements ModelTask {
  static final List<String> FILES =
      Stream.concat(TextTokenizer.FILES.stream(), ImageProcessor.FILES.stream())
          .distinct()
          .toList();

  private static final List<String> ARCHITECTURES = List.of("CLIPModel", "SiglipModel");
  private static final String PIXELS = "pixel_values";

  private final List<TensorSpec> inputs;
  private final TensorSpec pixels;
  private final Outputs outputs;
  private final ImageSteps images;
  private final TextTokenizer tokenizer;

  /** The placeholder for Optimum's export; made at the first use. */
  private volatile @Nullable Tensor blankImage;

  /** The indexes of the outputs with the vectors of each kind. */
  private record Outputs(int texts, int images) {
    static Outputs of(List<TensorSpec> outputs) {
      List<String> names = outputs.stream().map(TensorSpec::name).toList();
      boolean converted = names.equals(List.of(TaskOutputs.EMBEDDING));
      if (!converted && !names.containsAll(List.of("text_embeds", "image_embeds"))) {
        throw new IllegalArgumentException(
            "it lacks the outputs text_embeds and image_embeds; push the model's own weights");
      }
      return new Outputs(
          FloatTensors.find(outputs, "text_embeds", 2),
          FloatTensors.find(outputs, "image_embeds", 2));
    }

    boolean runsOneEncoder() {
      return texts == images;
    }
  }

  TextImageEmbedding(TaskFiles files, Manifest manifest, ImageMemory memory) throws IOException {
    this.inputs = manifest.inputs();
    this.pixels = pixelInput(inputs);
    this.outputs = Outputs.of(manifest.outputs());
    this.images = ImageSteps.loadFor(pixels, files, manifest, memory);
    this.tokenizer = TextTokenizer.load(files, tokenInputs(inputs));
  }

  static boolean hasBothEncoders(TaskFiles files) throws IOException {
    return ARCHITECTURES.contains(files.config().architecture());
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    var unusedImage = ImageSteps.describe(files, List.of(pixelInput(inputs)));
    var unusedText = TextTokenizer.text(files, tokenInputs(inputs));
    if (files.config().architecture().startsWith("Siglip") && inputs.get(0).shape().get(1) == -1) {
      throw new IllegalArgumentException(
          "SigLIP reads texts of one length, which the file does not declare; push the model's own weights, or pull them with --file model.safetensors");
    }
    long size = outputs.get(Outputs.of(outputs).texts()).shape().get(1);
    return new TaskSpec(
        TaskType.MULTIMODAL_FEATURE_EXTRACTION.id(),
        List.of(new TensorSpec(TextShapes.TEXT_OR_IMAGE, Datatype.BYTES, List.of(-1L))),
        List.of(new TensorSpec(TaskOutputs.EMBEDDING, Datatype.FP32, List.of(-1L, size))));
  }

  private static TensorSpec pixelInput(List<TensorSpec> inputs) {
    return inputs.stream()
        .skip(1)
        .filter(input ->
            input.name().equals(PIXELS) && inputs.stream().allMatch(TensorSpec::hasAnyBatch))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "its inputs %s are not any number of texts and then of images; push the file that has both encoders, or the model's own weights"
                    .formatted(inputs)));
  }

  private static List<TensorSpec> tokenInputs(List<TensorSpec> inputs) {
    return inputs.stream().filter(input -> !input.name().equals(PIXELS)).toList();
  }

  @Override
  public List<Tensor> run(List<Tensor> request, ModelCalls model) throws InferenceException {
    return run(request, new TaskOptions(List.of(), 0), model);
  }

  @Override
  public List<Tensor> run(List<Tensor> request, TaskOptions options, ModelCalls model)
      throws InferenceException {
    String name = SentenceEmbedding.outputName(options);
    boolean raw = name.equals(TaskOutputs.RAW_EMBEDDING);
    if (raw && !outputs.runsOneEncoder()) {
      throw SentenceEmbedding.onlyNormalised();
    }
    var unusedPrompt = Prompts.NONE.choose(options.prompt());
    List<ByteBuffer> elements = ByteStrings.elements(request.get(0));
    BitSet imageRows = findImages(request.get(0).name(), elements);
    images.requireFewEnough(imageRows.stream().mapToObj(elements::get).toList());
    float[][] vectors = new float[elements.size()][];
    BitSet truncated = embedTexts(elements, imageRows, model, vectors);
    embedImages(elements, imageRows, model, vectors);
    for (float[] vector : raw ? new float[0][] : vectors) {
      normalise(vector);
    }
    return TruncatedRows.mark(
        FloatTensors.ofRows(name, Arrays.asList(vectors)), truncated, vectors.length);
  }

  private static BitSet findImages(String input, List<ByteBuffer> elements) {
    BitSet rows = new BitSet();
    for (int row = 0; row < elements.size(); row++) {
      rows.set(
          row,
          input.equals(TextShapes.TEXT_OR_IMAGE)
              ? MediaFormat.isImageRatherThanText(elements.get(row))
              : input.equals(ImageSteps.IMAGE));
    }
    return rows;
  }

  /** Fills in the vectors of the texts, and returns the rows that were cut. */
  private BitSet embedTexts(
      List<ByteBuffer> elements, BitSet imageRows, ModelCalls model, float[][] vectors)
      throws InferenceException {
    int[] rows = IntStream.range(0, elements.size()).filter(row -> !imageRows.get(row)).toArray();
    BitSet truncated = new BitSet();
    if (rows.length == 0) {
      return truncated;
    }
    List<byte[]> texts = new ArrayList<>();
    for (int row : rows) {
      byte[] text = new byte[elements.get(row).remaining()];
      elements.get(row).duplicate().get(text);
      texts.add(text);
    }
    List<Tensor> answer =
        tokenizer.run(
            "",
            ByteStrings.tensor(TextTokenizer.TEXT, List.of((long) rows.length), texts),
            new OneKind(model),
            (part, given) -> given.get(outputs.texts()));
    for (int i = 0; i < rows.length; i++) {
      vectors[rows[i]] = vector(answer.get(0), i);
    }
    TruncatedRows.in(answer).forEach(i -> truncated.set(rows[i]));
    return truncated;
  }

  /** A part has only neighbouring images, so that an error can name an image by its row. */
  private void embedImages(
      List<ByteBuffer> elements, BitSet imageRows, ModelCalls model, float[][] vectors)
      throws InferenceException {
    List<int[]> parts = new ArrayList<>();
    for (int from = imageRows.nextSetBit(0); from >= 0; ) {
      int to = Math.min(imageRows.nextClearBit(from), from + images.rowsPerPart(model));
      parts.add(new int[] {from, to});
      from = imageRows.nextSetBit(to);
    }
    if (parts.isEmpty()) {
      return;
    }
    model.runParts(
        parts.size(),
        index -> {
          int from = parts.get(index)[0];
          int to = parts.get(index)[1];
          Tensor answer =
              images.run(
                  elements.subList(from, to),
                  from,
                  new OneKind(model),
                  (first, sizes, given) -> given.get(outputs.images()));
          for (int row = from; row < to; row++) {
            vectors[row] = vector(answer, row - from);
          }
        });
  }

  private static float[] vector(Tensor output, int row) {
    return FloatTensors.row(
        FloatTensors.elements(output), row, Math.toIntExact(output.shape().get(1)));
  }

  private static void normalise(float[] vector) {
    double length =
        SentenceEmbedding.length(
            IntStream.range(0, vector.length).mapToDouble(i -> vector[i]).toArray());
    for (int i = 0; i < vector.length; i++) {
      vector[i] = (float) (vector[i] / length);
    }
  }

  /** The model as one that takes only tokens or only pixels. */
  private final class OneKind implements ModelCalls {
    private final ModelCalls model;

    OneKind(ModelCalls model) {
      this.model = model;
    }

    @Override
    public List<Tensor> run(List<Tensor> given) throws InferenceException {
      int rows = Math.toIntExact(BatchRows.count(given));
      List<Tensor> all = new ArrayList<>(given);
      if (given.get(0).name().equals(PIXELS)) {
        all.addAll(tokenizer.tensors(Collections.nCopies(rows, tokenizer.encode(""))));
      } else {
        all.add(outputs.runsOneEncoder() ? Tensors.zeros(pixels, rows, 1) : blankImage());
      }
      return model.run(
          inputs.stream()
              .flatMap(input -> all.stream().filter(one -> one.name().equals(input.name())))
              .toList());
    }

    @Override
    public void runParts(int count, Part part) throws InferenceException {
      model.runParts(count, part);
    }

    @Override
    public long rowsPerPart(long rowsPerCall) {
      return model.rowsPerPart(rowsPerCall);
    }

    @Override
    public boolean hasIndependentRows() {
      return model.hasIndependentRows();
    }

    @Override
    public void requireWanted() throws InferenceException {
      model.requireWanted();
    }
  }

  private Tensor blankImage() throws InferenceException {
    Tensor blank = blankImage;
    if (blank == null) {
      blank =
          images.run(
              ByteStrings.elements(images.example().get(0)),
              0,
              prepared -> List.of(Tensors.zeros(pixels, prepared.get(0).shape())),
              (first, sizes, zeros) -> zeros.get(0));
      blankImage = blank;
    }
    return blank;
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    Tensor given = tensors.get(inputs.indexOf(pixels));
    return given.shape().get(2) == 1 ? tokenizer.rowCost(tensors) : images.rowCost(List.of(given));
  }

  /** Runs both encoders. */
  @Override
  public List<Tensor> example() {
    ByteBuffer image = ByteStrings.elements(images.example().get(0)).get(0);
    byte[] file = new byte[image.remaining()];
    image.get(file);
    return List.of(
        ByteStrings.tensor(TextShapes.TEXT_OR_IMAGE, List.of(2L), List.of(new byte[] {'a'}, file)));
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
