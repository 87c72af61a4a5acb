// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.OnnxRewrite.Field;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The inputs for which an ONNX file has a default. ONNX Runtime's Java API cannot override one, so
 * the runtime gets a copy without them, and each call passes either the request's tensor or the
 * default. Immutable. The field numbers are those of {@code onnx.proto}.
 */
public final class OptionalInputs {
  /** The parameter with their names, separated by commas. A push sets it. */
  public static final String PARAMETER = "optional_inputs";

  /** A file with more or larger defaults only lists its weights as inputs. */
  private static final int MAX_INPUTS = 16;

  private static final int MAX_DEFAULT_BYTES = 4 << 10;

  private static final int IR_VERSION = 1;

  /** Before this version of the format, every weight had to be an input. */
  private static final int FIRST_IR_VERSION = 4;

  private static final int GRAPH_INPUT = 11;
  private static final int VALUE_NAME = 1;
  private static final int TENSOR_DIMENSIONS = 1;
  private static final int TENSOR_TYPE = 2;
  private static final Set<Integer> TENSOR_FIXED_DATA = Set.of(4, 9, 10);
  private static final Set<Integer> TENSOR_VARINT_DATA = Set.of(5, 7);
  private static final Map<Long, Datatype> TYPES =
      Map.of(
          1L,
          Datatype.FP32,
          6L,
          Datatype.INT32,
          7L,
          Datatype.INT64,
          9L,
          Datatype.BOOL,
          11L,
          Datatype.FP64);

  private final List<Tensor> defaults;

  private OptionalInputs(List<Tensor> defaults) {
    this.defaults = defaults;
  }

  /** Returns the names of the optional inputs in a valid file without external weights. Blocks. */
  public static List<String> find(Path file) throws IOException {
    List<Tensor> found = readDefaults(file);
    boolean usable =
        found.stream()
            .allMatch(tensor ->
                !tensor.name().contains(",")
                    && Tensors.outputMismatch(List.of(specOf(tensor)), List.of(tensor)) == null);
    return usable ? found.stream().map(Tensor::name).toList() : List.of();
  }

  /** Reads the defaults that a manifest names. Blocks. */
  public static OptionalInputs of(Manifest manifest, Path directory)
      throws IOException, InferenceException {
    List<String> names = namesIn(manifest);
    List<Tensor> all =
        names.isEmpty() ? List.of() : readDefaults(ModelFiles.find(manifest, directory, ".onnx"));
    return new OptionalInputs(
        all.stream().filter(tensor -> names.contains(tensor.name())).toList());
  }

  /** An input that the manifest declares is not optional. */
  static List<String> namesIn(Manifest manifest) {
    return Stream.of(manifest.parameters().getOrDefault(PARAMETER, "").split(",", -1))
        .filter(name ->
            !name.isEmpty()
                && manifest.inputs().stream().noneMatch(input -> input.name().equals(name)))
        .toList();
  }

  /** Returns the required inputs, and after them the optional ones that a request has. */
  public List<TensorSpec> expected(List<TensorSpec> required, List<Tensor> given) {
    if (defaults.isEmpty()) {
      return required;
    }
    Stream<TensorSpec> optional =
        defaults.stream().filter(tensor -> has(given, tensor)).map(OptionalInputs::specOf);
    return Stream.concat(required.stream(), optional).toList();
  }

  public boolean isOptional(String input) {
    return defaults.stream().anyMatch(tensor -> tensor.name().equals(input));
  }

  /** Adds the default of each optional input that is absent. */
  public List<Tensor> complete(List<Tensor> given) {
    return defaults.isEmpty()
        ? given
        : Stream.concat(given.stream(), defaults.stream().filter(tensor -> !has(given, tensor)))
            .toList();
  }

  private static boolean has(List<Tensor> given, Tensor wanted) {
    return given.stream().anyMatch(tensor -> tensor.name().equals(wanted.name()));
  }

  private static TensorSpec specOf(Tensor tensor) {
    return new TensorSpec(tensor.name(), tensor.datatype(), tensor.shape());
  }

  private static List<Tensor> readDefaults(Path file) throws IOException {
    try (MappedFile model = MappedFile.open(file)) {
      return copyDefaults(model.bytes());
    }
  }

  private static List<Tensor> copyDefaults(ByteBuffer model) {
    if (varints(OnnxRewrite.fields(model), Set.of(IR_VERSION)).stream()
        .noneMatch(version -> version >= FIRST_IR_VERSION)) {
      return List.of();
    }
    List<Field> graph = OnnxRewrite.fields(OnnxRewrite.child(model, OnnxRewrite.MODEL_GRAPH));
    Set<ByteBuffer> inputs =
        graph.stream()
            .filter(field -> field.number() == GRAPH_INPUT)
            .map(field -> OnnxRewrite.child(field.content(), VALUE_NAME))
            .collect(Collectors.toSet());
    List<Tensor> defaults = new ArrayList<>();
    for (Field field : graph) {
      if (field.number() == OnnxRewrite.GRAPH_INITIALIZER
          && inputs.contains(OnnxRewrite.child(field.content(), OnnxRewrite.TENSOR_NAME))) {
        Optional<Tensor> tensor =
            field.content().remaining() > MAX_DEFAULT_BYTES
                ? Optional.empty()
                : decode(field.content());
        if (tensor.isEmpty() || defaults.size() == MAX_INPUTS) {
          return List.of();
        }
        defaults.add(tensor.get());
      }
    }
    return Collections.unmodifiableList(defaults);
  }

  private static Optional<Tensor> decode(ByteBuffer message) {
    List<Field> fields = OnnxRewrite.fields(message);
    Optional<Datatype> type =
        varints(fields, Set.of(TENSOR_TYPE)).stream().findFirst().map(TYPES::get);
    List<Long> shape = varints(fields, Set.of(TENSOR_DIMENSIONS));
    if (type.isEmpty() || shape.contains(0L)) {
      return Optional.empty();
    }
    ByteBuffer data =
        ByteBuffer.allocate(Long.BYTES * message.remaining()).order(ByteOrder.LITTLE_ENDIAN);
    fields.stream()
        .filter(field -> TENSOR_FIXED_DATA.contains(field.number()))
        .forEach(field -> data.put(field.content().duplicate()));
    for (long value : varints(fields, TENSOR_VARINT_DATA)) {
      for (int i = 0; i < type.get().elementBytes(); i++) {
        data.put((byte) (value >> (Byte.SIZE * i)));
      }
    }
    String name =
        StandardCharsets.UTF_8
            .decode(OnnxRewrite.child(message, OnnxRewrite.TENSOR_NAME))
            .toString();
    return Optional.of(new Tensor(name, type.get(), shape, data.flip()));
  }

  /** Returns the values of repeated fields, packed or not. */
  static List<Long> varints(List<Field> fields, Set<Integer> numbers) {
    List<Long> values = new ArrayList<>();
    for (Field field : fields) {
      if (numbers.contains(field.number())) {
        ByteBuffer whole = field.whole().duplicate();
        ByteBuffer rest =
            (OnnxRewrite.readVarint(whole) & 7) == 0 ? whole : field.content().duplicate();
        while (rest.hasRemaining()) {
          values.add(OnnxRewrite.readVarint(rest));
        }
      }
    }
    return values;
  }
}
