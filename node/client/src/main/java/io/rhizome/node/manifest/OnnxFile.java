// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.manifest;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.rhizome.node.protocol.NestedFields;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The inputs, outputs and further files that an ONNX file names. Skips the weights, so that a large
 * file takes no memory. The field numbers are those of {@code onnx.proto}.
 */
public final class OnnxFile {
  private static final int MODEL_GRAPH = 7;
  private static final int MODEL_METADATA = 14;
  private static final int GRAPH_NODE = 1;
  private static final int GRAPH_INITIALIZER = 5;
  private static final int GRAPH_INPUT = 11;
  private static final int GRAPH_OUTPUT = 12;
  private static final int NODE_ATTRIBUTE = 5;
  private static final int ATTRIBUTE_TEXT = 4;
  private static final int ATTRIBUTE_TENSOR = 5;
  private static final int ATTRIBUTE_GRAPH = 6;
  private static final int ATTRIBUTE_TENSORS = 10;
  private static final int ATTRIBUTE_GRAPHS = 11;
  private static final int TENSOR_NAME = 8;
  private static final int TENSOR_EXTERNAL_DATA = 13;
  private static final int TYPE_SEQUENCE = 4;
  private static final int TYPE_MAP = 5;
  private static final int FLOAT = 1;
  private static final String LOCATION = "location";

  /** The pattern that skl2onnx writes in place of scikit-learn's default for words. */
  private static final String ASCII_WORDS = "[a-zA-Z0-9_]+";

  /** ONNX Runtime refuses a file long before this depth, and the reader's stack holds it. */
  private static final int MAX_NESTED_GRAPHS = 100;

  private static final int MAX_TEXT_BYTES = 64 << 10;
  private static final int MAX_DIMENSIONS = 1_024;

  /** Bounds the memory of all names and shapes. It is enough for about 300,000 weights. */
  private static final int MAX_KEPT_BYTES = 64 << 20;

  /** The estimated memory of a name or dimension besides its characters. */
  private static final int ENTRY_BYTES = 128;

  /** The names of 4,500 classes have 100 KB. Metadata beyond this limit is skipped. */
  private static final int MAX_METADATA_BYTES = 512 << 10;

  /** Stands for any size in a shape. */
  private static final long ANY = -1;

  private final List<Value> graphInputs = new ArrayList<>();
  private final List<Value> graphOutputs = new ArrayList<>();
  private final Set<String> weights = new HashSet<>();
  private final SortedSet<String> externalFiles = new TreeSet<>();
  private final SortedMap<String, String> metadata = new TreeMap<>();
  private boolean findsOnlyAsciiWords;
  private int metadataBytes;
  private int nestedGraphs;
  private long keptBytes;

  /** Thrown for a file that is valid protobuf, but breaks a limit or a rule of ONNX. */
  private static final class UnusableException extends IOException {
    private static final long serialVersionUID = 1L;

    UnusableException(String problem) {
      super(problem);
    }
  }

  /** An input or output as the file has it; {@code shape} is null if the file names none. */
  private record Value(String name, int type, @Nullable List<Long> shape) {
    Value withAnyRows() {
      if (shape == null || shape.isEmpty() || shape.get(0) != 1) {
        return this;
      }
      List<Long> changed = new ArrayList<>(shape);
      changed.set(0, ANY);
      return new Value(name, type, changed);
    }
  }

  /** Reads the content of one length-delimited field. */
  @FunctionalInterface
  private interface Reader {
    void read(int field, CodedInputStream in) throws IOException;
  }

  private OnnxFile() {}

  /** Reads a file; {@link ConfigException} if it is not a whole ONNX model. Blocks on disk. */
  public static OnnxFile read(Path file) {
    OnnxFile model = new OnnxFile();
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      CodedInputStream coded = CodedInputStream.newInstance(in);
      fields(coded, model::readModel);
    } catch (InvalidProtocolBufferException e) {
      throw new ConfigException(
          file.getFileName() + " is a damaged ONNX file; copy or export it again", e);
    } catch (UnusableException e) {
      throw new ConfigException(
          "%s is not a usable ONNX file: %s; export it again"
              .formatted(file.getFileName(), e.getMessage()),
          e);
    } catch (IOException e) {
      throw new ConfigException("cannot read " + file + ": " + e.getMessage(), e);
    }
    if (model.graphOutputs.isEmpty()) {
      throw new ConfigException(file.getFileName() + " is not an ONNX model");
    }
    return model;
  }

  /** The inputs of a request: those of the graph that have no value in the file. */
  public List<TensorSpec> inputs() {
    return specs("input", graphInputs.stream().filter(v -> !weights.contains(v.name())).toList());
  }

  /**
   * The outputs of the graph. Some exporters declare the batch size 1 of their sample input. If all
   * inputs have a dynamic batch size, such an output is treated as dynamic too.
   */
  public List<TensorSpec> outputs() {
    boolean anyRows = inputs().stream().allMatch(TensorSpec::hasAnyBatch);
    return specs("output", graphOutputs.stream().map(v -> anyRows ? v.withAnyRows() : v).toList());
  }

  /** Names of the files beside this one that hold weights. */
  public SortedSet<String> externalFiles() {
    return externalFiles;
  }

  /** Returns whether a vectorizer of the model splits words at letters that are not ASCII. */
  public boolean findsOnlyAsciiWords() {
    return findsOnlyAsciiWords;
  }

  /** The texts that the exporter has added to the model, by their keys. */
  public SortedMap<String, String> metadata() {
    return metadata;
  }

  private static List<TensorSpec> specs(String what, List<Value> values) {
    List<TensorSpec> specs = new ArrayList<>();
    for (Value value : values) {
      String name = Excerpt.of(value.name());
      Datatype datatype = datatype(value.type());
      if (datatype == null) {
        throw new ConfigException(
            "%s %s is not a tensor of a type that requests can carry; export the model with tensors only"
                .formatted(what, name));
      }
      if (value.shape() == null) {
        throw new ConfigException(
            "the file does not say how many dimensions %s %s has: describe all %ss, as in --%s '%.128s:%s[-1,-1]'"
                .formatted(what, name, what, what, value.name(), datatype));
      }
      try {
        specs.add(new TensorSpec(value.name(), datatype, value.shape()));
      } catch (IllegalArgumentException e) {
        throw new ConfigException(
            "%s %s needs a name of 1 to 128 characters and at most 16 dimensions; export the model again"
                .formatted(what, name),
            e);
      }
    }
    return specs;
  }

  /** The protocol's name of a {@code TensorProto.DataType}; null if there is none. */
  private static @Nullable Datatype datatype(int type) {
    return switch (type) {
      case FLOAT -> Datatype.FP32;
      case 2 -> Datatype.UINT8;
      case 3 -> Datatype.INT8;
      case 5 -> Datatype.INT16;
      case 6 -> Datatype.INT32;
      case 7 -> Datatype.INT64;
      case 8 -> Datatype.BYTES;
      case 9 -> Datatype.BOOL;
      case 10 -> Datatype.FP16;
      case 11 -> Datatype.FP64;
      case 16 -> Datatype.BF16;
      default -> null;
    };
  }

  /** Calls the reader for each length-delimited field. Skips unread bytes and all other fields. */
  private static void fields(CodedInputStream in, Reader reader) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        in.skipField(tag);
        continue;
      }
      int end = NestedFields.enter(in);
      reader.read(WireFormat.getTagFieldNumber(tag), in);
      in.skipRawBytes(in.getBytesUntilLimit());
      in.popLimit(end);
    }
  }

  private void readModel(int field, CodedInputStream in) throws IOException {
    if (field == MODEL_GRAPH) {
      fields(in, this::readGraph);
    } else if (field == MODEL_METADATA
        && in.getBytesUntilLimit() <= MAX_METADATA_BYTES - metadataBytes - ENTRY_BYTES) {
      metadataBytes += in.getBytesUntilLimit() + ENTRY_BYTES;
      String[] entry = entry(in, MAX_METADATA_BYTES);
      metadata.put(entry[0], entry[1]);
    }
  }

  private void readGraph(int field, CodedInputStream in) throws IOException {
    switch (field) {
      case GRAPH_INPUT -> graphInputs.add(keep(value(in, false)));
      case GRAPH_OUTPUT -> graphOutputs.add(keep(value(in, true)));
      case GRAPH_INITIALIZER -> weights.add(keep(readTensor(in), 0));
      default -> readSubgraph(field, in);
    }
  }

  private void readSubgraph(int field, CodedInputStream in) throws IOException {
    switch (field) {
      case GRAPH_INITIALIZER -> readTensor(in);
      case GRAPH_NODE -> fields(in, this::readNode);
      default -> {}
    }
  }

  private void readNode(int field, CodedInputStream in) throws IOException {
    if (field == NODE_ATTRIBUTE) {
      fields(in, this::readAttribute);
    }
  }

  private void readAttribute(int field, CodedInputStream in) throws IOException {
    switch (field) {
      case ATTRIBUTE_TEXT ->
          findsOnlyAsciiWords |=
              in.getBytesUntilLimit() == ASCII_WORDS.length() && text(in).equals(ASCII_WORDS);
      case ATTRIBUTE_TENSOR, ATTRIBUTE_TENSORS -> readTensor(in);
      case ATTRIBUTE_GRAPH, ATTRIBUTE_GRAPHS -> readNestedGraph(in);
      default -> {}
    }
  }

  private void readNestedGraph(CodedInputStream in) throws IOException {
    if (++nestedGraphs > MAX_NESTED_GRAPHS) {
      throw new UnusableException("it nests more than " + MAX_NESTED_GRAPHS + " graphs");
    }
    fields(in, this::readSubgraph);
    nestedGraphs--;
  }

  private Value keep(Value value) throws UnusableException {
    List<Long> shape = value.shape();
    keep(value.name(), shape == null ? 0 : shape.size());
    return value;
  }

  /** Counts the memory of a name and its dimensions, and returns the name. */
  private String keep(String name, int dimensions) throws UnusableException {
    keptBytes += name.length() + (1L + dimensions) * ENTRY_BYTES;
    if (keptBytes > MAX_KEPT_BYTES) {
      throw new UnusableException(
          "its names and shapes take more than " + (MAX_KEPT_BYTES >> 20) + " MiB");
    }
    return name;
  }

  /** Records a tensor's external data file, if any, and returns the tensor's name. */
  private String readTensor(CodedInputStream in) throws IOException {
    String[] name = {""};
    fields(
        in,
        (field, content) -> {
          if (field == TENSOR_NAME) {
            name[0] = text(content);
          } else if (field == TENSOR_EXTERNAL_DATA) {
            readExternalData(content);
          }
        });
    return name[0];
  }

  /** Reads an entry: a key in field 1, its value in field 2. */
  private static String[] entry(CodedInputStream in, int maxBytes) throws IOException {
    String[] entry = {"", ""};
    fields(
        in,
        (field, content) -> {
          if (field == 1 || field == 2) {
            entry[field - 1] = text(content, maxBytes);
          }
        });
    return entry;
  }

  private void readExternalData(CodedInputStream in) throws IOException {
    String[] entry = entry(in, MAX_TEXT_BYTES);
    if (entry[0].equals(LOCATION) && !externalFiles.contains(entry[1])) {
      if (!isInDirectory(entry[1])) {
        throw new UnusableException(
            "it keeps weights in %s, which is not a file in its directory"
                .formatted(Excerpt.of(entry[1])));
      }
      externalFiles.add(keep(entry[1], 0));
    }
  }

  private static boolean isInDirectory(String location) {
    try {
      Path path = Path.of(location).normalize();
      return !path.toString().isEmpty() && path.getRoot() == null && !path.startsWith("..");
    } catch (InvalidPathException e) {
      return false;
    }
  }

  /** A {@code ValueInfoProto}: its name in field 1, its type in field 2. */
  private static Value value(CodedInputStream in, boolean output) throws IOException {
    TensorType type = new TensorType();
    String[] name = {""};
    fields(
        in,
        (field, content) -> {
          if (field == 1) {
            name[0] = text(content);
          } else if (field == 2) {
            fields(
                content,
                (kind, tensor) -> {
                  if (kind == 1) {
                    type.read(tensor);
                  } else if (kind == TYPE_SEQUENCE && output) {
                    type.readSequence(tensor);
                  }
                });
          }
        });
    return new Value(name[0], type.element, type.shape);
  }

  /** A {@code TypeProto.Tensor}: its element type in field 1, its shape in field 2. */
  private static final class TensorType {
    private int element;
    private @Nullable List<Long> shape;

    void read(CodedInputStream in) throws IOException {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (WireFormat.getTagFieldNumber(tag)) {
          case 1 -> element = in.readEnum();
          case 2 -> shape = shape(in);
          default -> in.skipField(tag);
        }
      }
    }

    /**
     * Reads a sequence, whose element type is in field 1. A sequence of maps comes from ZipMap, and
     * nodes serve the probabilities that went into it: a row for each map, a column for each class.
     */
    void readSequence(CodedInputStream in) throws IOException {
      fields(
          in,
          (field, elements) ->
              fields(
                  elements,
                  (kind, map) -> {
                    if (field == 1 && kind == TYPE_MAP) {
                      element = FLOAT;
                      shape = List.of(ANY, ANY);
                    }
                  }));
    }

    private static List<Long> shape(CodedInputStream in) throws IOException {
      List<Long> dimensions = new ArrayList<>();
      int end = NestedFields.enter(in);
      fields(
          in,
          (field, dimension) -> {
            if (dimensions.size() == MAX_DIMENSIONS) {
              throw new UnusableException(
                  "a tensor has more than " + MAX_DIMENSIONS + " dimensions");
            }
            dimensions.add(dimension(dimension));
          });
      in.popLimit(end);
      return dimensions;
    }

    /** Reads the size in field 1. Returns -1 for a symbolic or unspecified dimension. */
    private static long dimension(CodedInputStream in) throws IOException {
      long size = -1;
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) == 1) {
          size = in.readInt64();
        } else {
          in.skipField(tag);
        }
      }
      return size > 0 ? size : -1;
    }
  }

  private static String text(CodedInputStream in) throws IOException {
    return text(in, MAX_TEXT_BYTES);
  }

  private static String text(CodedInputStream in, int maxBytes) throws IOException {
    int bytes = in.getBytesUntilLimit();
    if (bytes > maxBytes) {
      throw new UnusableException("a name has " + bytes + " bytes");
    }
    return new String(in.readRawBytes(bytes), StandardCharsets.UTF_8);
  }
}
