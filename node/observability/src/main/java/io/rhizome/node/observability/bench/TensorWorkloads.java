// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.store.Datatype;
import io.rhizome.v1.RunBenchRequest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongFunction;

/** Builds the workloads of a model that takes tensors, from the inputs that it declares. */
record TensorWorkloads(RunBenchRequest asked, ModelMetadataResponse model) {
  private static final int TEXT_WORDS = 60;
  private static final int QUERY_WORDS = 8;
  private static final int RANKED_TEXTS = 8;

  /** The size of a free dimension other than the first, which has one row. */
  private static final long FREE_SIZE = 64;

  private static final long MAX_TENSOR_BYTES = 16 << 20;

  /** The elements of a BYTES input. */
  private record Source(String description, LongFunction<ByteString> element) {}

  /** Returns the workloads to try in turn. An input of another name may take images or texts. */
  List<Workload> candidates() throws MalformedException {
    List<String> byteInputs =
        model.getInputsList().stream()
            .filter(TensorWorkloads::isBytes)
            .map(ModelMetadataResponse.TensorMetadata::getName)
            .toList();
    if (asked.getFilesCount() + asked.getTextsCount() > 0) {
      if (byteInputs.isEmpty()) {
        throw new MalformedException(
            "model '%s' takes neither texts nor files; give its requests in a file of JSON lines"
                .formatted(asked.getModel()));
      }
      return List.of(workload(given()));
    }
    Source text =
        new Source(
            "a made text of " + TEXT_WORDS + " words",
            number -> ByteString.copyFromUtf8(MadeSamples.text(number, TEXT_WORDS)));
    if (byteInputs.contains("audio")) {
      ByteString sound = MadeSamples.sound();
      return List.of(
          workload(
              new Source("a made sound of " + MadeSamples.SOUND_SECONDS + " s", any -> sound)));
    }
    if (byteInputs.size() != 1 || byteInputs.contains("text")) {
      return List.of(workload(text));
    }
    ByteString image = MadeSamples.image();
    String size = MadeSamples.IMAGE_WIDTH + " x " + MadeSamples.IMAGE_HEIGHT;
    return List.of(workload(new Source("a made image of " + size, any -> image)), workload(text));
  }

  private Source given() {
    List<ByteString> elements =
        asked.getFilesCount() > 0 ? asked.getFilesList() : asked.getTextsList().asByteStringList();
    return new Source(
        "one of the %d samples".formatted(elements.size()),
        number -> elements.get((int) (number % elements.size())));
  }

  private static boolean isBytes(ModelMetadataResponse.TensorMetadata input) {
    return input.getDatatype().equals(Datatype.BYTES.name());
  }

  private static boolean isQuery(ModelMetadataResponse.TensorMetadata input) {
    return List.of("query", "question").contains(input.getName());
  }

  private Workload workload(Source source) throws MalformedException {
    boolean ranks =
        model.getInputsList().stream().anyMatch(input -> input.getName().equals("query"));
    ModelInferRequest.Builder template =
        ModelInferRequest.newBuilder().setModelName(asked.getModel());
    List<LongFunction<ByteString>> contents = new ArrayList<>();
    List<String> described = new ArrayList<>();
    for (ModelMetadataResponse.TensorMetadata input : model.getInputsList()) {
      List<Long> shape = shapeOf(input, ranks && !isQuery(input) ? RANKED_TEXTS : 1);
      long count =
          shape.stream()
              .reduce(1L, (a, b) -> Math.min(a * Math.min(b, MAX_TENSOR_BYTES), MAX_TENSOR_BYTES));
      template
          .addInputsBuilder()
          .setName(input.getName())
          .setDatatype(input.getDatatype())
          .addAllShape(shape);
      if (isBytes(input)) {
        Source used = isQuery(input) ? madeQuery() : source;
        contents.add(number -> strings(used, number, count));
        described.add(
            input.getName() + ": " + (count > 1 ? count + " times " : "") + used.description());
      } else {
        ByteString numbers = numbers(input, count);
        contents.add(any -> numbers);
        described.add(input.getName() + ": made numbers of shape " + shape);
      }
    }
    ModelInferRequest head = template.build();
    return new Workload(
        described.size() > 4 ? described.size() + " made inputs" : String.join("; ", described),
        number -> {
          ModelInferRequest.Builder request = head.toBuilder();
          contents.forEach(content -> request.addRawInputContents(content.apply(number)));
          return new Workload.Sample("", "", request.build().toByteArray());
        });
  }

  private static Source madeQuery() {
    return new Source(
        QUERY_WORDS + " made words",
        number -> ByteString.copyFromUtf8(MadeSamples.text(-number, QUERY_WORDS)));
  }

  private static List<Long> shapeOf(ModelMetadataResponse.TensorMetadata input, long rows) {
    List<Long> shape = new ArrayList<>();
    for (long size : input.getShapeList()) {
      shape.add(size >= 0 ? size : shape.isEmpty() ? rows : isBytes(input) ? 1 : FREE_SIZE);
    }
    return shape;
  }

  private static ByteString strings(Source source, long number, long count) {
    ByteString all = ByteString.EMPTY;
    for (long i = 0; i < count; i++) {
      ByteString element = source.element().apply(number * count + i);
      ByteBuffer length = littleEndian(Integer.BYTES).putInt(0, element.size());
      all = all.concat(ByteString.copyFrom(length)).concat(element);
    }
    return all;
  }

  /** Whole numbers are 1, which is a valid token, mask and index. Fractions lie below 1. */
  private static ByteString numbers(ModelMetadataResponse.TensorMetadata input, long count)
      throws MalformedException {
    Datatype type = datatypeOf(input);
    if (count * type.elementBytes() >= MAX_TENSOR_BYTES) {
      throw new MalformedException(
          "input '%s' of shape %s is too large to be made; give samples"
              .formatted(input.getName(), input.getShapeList()));
    }
    ByteBuffer data = littleEndian((int) count * type.elementBytes());
    SplittableRandom random = new SplittableRandom(1);
    for (int at = 0; at < data.capacity(); at += type.elementBytes()) {
      if (type == Datatype.FP32) {
        data.putFloat(at, (float) random.nextDouble());
      } else if (type == Datatype.FP64) {
        data.putDouble(at, random.nextDouble());
      } else if (!type.name().contains("F")) {
        data.put(at, (byte) 1);
      }
    }
    return ByteString.copyFrom(data);
  }

  private static Datatype datatypeOf(ModelMetadataResponse.TensorMetadata input)
      throws MalformedException {
    try {
      return Datatype.valueOf(input.getDatatype());
    } catch (IllegalArgumentException e) {
      throw new MalformedException(
          "input '%s' has the unknown type %s; give samples"
              .formatted(input.getName(), input.getDatatype()),
          e);
    }
  }

  private static ByteBuffer littleEndian(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
