// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.models.support.ModelException;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the header of a GGUF file: the numbers that determine its memory, and the extent of its
 * tensors. llama.cpp checks the rest when it loads the file. Blocks on disk.
 */
public final class GgufFile {
  private static final Pattern PART = Pattern.compile("(.*)-\\d{5}-of-(?!0{5})(\\d{5})\\.gguf");

  /** The bytes "GGUF" as a little-endian number. */
  private static final long MAGIC = 0x46554747;

  /** The sizes of metadata values by type number; 0 for strings and arrays. */
  private static final List<Integer> VALUE_BYTES = List.of(1, 1, 2, 2, 4, 4, 4, 1, 0, 0, 8, 8, 8);

  private static final int STRING = 8;
  private static final int ARRAY = 9;
  private static final int MAX_KEYS = 4_096;
  private static final int MAX_NAME_BYTES = 1_024;
  private static final int MAX_DIMENSIONS = 4;

  /** llama.cpp caches keys and values as FP16. */
  private static final int CACHE_ELEMENT_BYTES = 2;

  /** Logits are in the buffer of the computation, and again in that of the outputs. */
  private static final int LOGIT_BUFFERS = 2;

  private final InputStream in;
  private final Map<String, Long> numbers = new HashMap<>();
  private String architecture = "";
  private long vocabulary;
  private long remainingBytes;

  private GgufFile(InputStream in, long bytes) {
    this.in = in;
    this.remainingBytes = bytes;
  }

  /** Returns the names of all parts of a split model, given any of them, or else only the name. */
  public static List<String> partNames(String name) {
    Matcher part = PART.matcher(name);
    return part.matches()
        ? partNames(part.group(1), Integer.parseInt(part.group(2)))
        : List.of(name);
  }

  /** Returns the names under which llama.cpp looks for the parts of a model. */
  public static List<String> partNames(String prefix, int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> String.format(Locale.ROOT, "%s-%05d-of-%05d.gguf", prefix, i, count))
        .toList();
  }

  /** Checks all parts of a model and returns its default parameters. Throws {@code INVALID}. */
  public static Map<String, String> readParameters(List<Path> parts) throws ModelException {
    GgufFile first = read(parts.get(0));
    long count = first.numbers.getOrDefault("split.count", 1L);
    if (count > parts.size()) {
      throw invalid(
          parts.get(0),
          "is one of " + count + " parts; keep their names, as in " + partNames("NAME", 2).get(0));
    }
    if (first.property("block_count", 0) == 0) {
      throw invalid(
          parts.get(0),
          "has no language model, perhaps only an adapter or image projector; pass the model's own file");
    }
    for (Path part : parts.subList(1, parts.size())) {
      var _ = read(part);
    }
    Map<String, String> parameters =
        GgufOptions.defaults(
            first.property("context_length", 0),
            first.cacheBytesPerToken(),
            first.property("pooling_type", 0),
            first.checkpointBytes(),
            first.batchBytesPerToken());
    try {
      GgufOptions.validate(parameters);
    } catch (InferenceException e) {
      throw unusable(parts.get(0), "by its header, " + e.getMessage());
    }
    return parameters;
  }

  private long cacheBytesPerToken() {
    long heads = property("attention.head_count", 0);
    long headSize = property("embedding_length", 0) / Math.max(1, heads);
    // A product of longs could overflow to a plausible size.
    double elements =
        ((double) property("attention.key_length", headSize)
                + (double) property("attention.value_length", headSize))
            * (double) property("attention.head_count_kv", heads)
            * (double) property("block_count", 0);
    return (long) (elements * CACHE_ELEMENT_BYTES);
  }

  /** Returns an upper bound, because it counts a window and a recurrent state for every layer. */
  private long checkpointBytes() {
    long window = property("attention.sliding_window", 0);
    double windowBytes =
        window < property("context_length", 0)
            ? (double) window * (double) cacheBytesPerToken()
            : 0;
    double stateElements =
        (double) property("ssm.inner_size", 0)
                * ((double) property("ssm.state_size", 0) + (double) property("ssm.conv_kernel", 0))
            + (double) property("embedding_length", 0) * (double) property("wkv.head_size", 0);
    return (long) (windowBytes + stateElements * (double) property("block_count", 0) * Float.BYTES);
  }

  /** For embeddings, a decoder keeps the logits of every token. An encoder has none. */
  private long batchBytesPerToken() {
    return property("attention.causal", 1) == 0 ? 0 : vocabulary * Float.BYTES * LOGIT_BUFFERS;
  }

  private long property(String name, long absent) {
    return numbers.getOrDefault(architecture + "." + name, absent);
  }

  private static GgufFile read(Path file) throws ModelException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      GgufFile header = new GgufFile(in, Files.size(file));
      header.readHeader();
      return header;
    } catch (NoSuchFileException e) {
      throw invalid(file, "is missing; put all parts of the model into one directory");
    } catch (IOException e) {
      throw unusable(file, e.getMessage());
    }
  }

  private static ModelException unusable(Path file, @Nullable String problem) {
    return invalid(
        file, "is not a usable GGUF file: " + problem + "; download or convert it again");
  }

  private static ModelException invalid(Path file, String problem) {
    return new ModelException(ModelException.Code.INVALID, file.getFileName() + " " + problem);
  }

  private void readHeader() throws IOException {
    if (readNumber(Integer.BYTES) != MAGIC) {
      throw new IOException("it does not begin with 'GGUF'");
    }
    long version = readNumber(Integer.BYTES);
    if (version != 2 && version != 3) {
      throw new IOException("its format version is " + version + ", not little-endian 2 or 3");
    }
    long tensors = readCount("the tensor count", Long.BYTES, Integer.MAX_VALUE);
    for (long keys = readCount("the key count", Long.BYTES, MAX_KEYS); keys > 0; keys--) {
      String key = readName();
      int type = readType();
      if (key.equals("general.architecture") && type == STRING) {
        architecture = readName();
      } else {
        numbers.put(key, type == ARRAY ? readArrayMaximum(key) : readValue(type));
      }
    }
    long dataBytes = 0;
    for (long i = 0; i < tensors; i++) {
      dataBytes = Math.max(dataBytes, readTensorEnd());
    }
    consume(dataBytes);
  }

  /** Returns a lower bound of a tensor's end: no quantization uses less than one bit a weight. */
  private long readTensorEnd() throws IOException {
    skip(readNumber(Long.BYTES));
    double weights = 1;
    for (long i = readCount("a tensor's rank", Integer.BYTES, MAX_DIMENSIONS); i > 0; i--) {
      weights *= (double) readCount("a dimension", Long.BYTES, Long.MAX_VALUE);
    }
    skip(Integer.BYTES);
    return (long)
        ((double) readCount("an offset", Long.BYTES, Long.MAX_VALUE) + weights / Byte.SIZE);
  }

  /** Some models state a number for each layer. The largest gives a safe estimate. */
  private long readArrayMaximum(String key) throws IOException {
    int type = readType();
    if (type == ARRAY) {
      throw new IOException("it has nested arrays");
    }
    long maximum = 0;
    long length = readCount("an array's length", Long.BYTES, Integer.MAX_VALUE);
    vocabulary = key.equals("tokenizer.ggml.tokens") ? length : vocabulary;
    for (long i = 0; i < length; i++) {
      maximum = Math.max(maximum, readValue(type));
    }
    return maximum;
  }

  /** Returns the bits of a number, or skips a string and returns 0. */
  private long readValue(int type) throws IOException {
    if (type != STRING) {
      return readNumber(VALUE_BYTES.get(type));
    }
    skip(readNumber(Long.BYTES));
    return 0;
  }

  private int readType() throws IOException {
    return (int) readCount("a value's type", Integer.BYTES, VALUE_BYTES.size() - 1);
  }

  private String readName() throws IOException {
    int length = (int) readCount("a name's length", Long.BYTES, MAX_NAME_BYTES);
    consume(length);
    return new String(in.readNBytes(length), StandardCharsets.UTF_8);
  }

  private long readCount(String field, int bytes, long max) throws IOException {
    long count = readNumber(bytes);
    if (count < 0 || count > max) {
      throw new IOException(field + " is " + Long.toUnsignedString(count));
    }
    return count;
  }

  private long readNumber(int bytes) throws IOException {
    consume(bytes);
    long number = 0;
    for (int i = 0; i < bytes; i++) {
      number |= (long) in.read() << (Byte.SIZE * i);
    }
    return number;
  }

  private void skip(long bytes) throws IOException {
    consume(bytes);
    in.skipNBytes(bytes);
  }

  private void consume(long bytes) throws EOFException {
    if (bytes < 0 || bytes > remainingBytes) {
      throw new EOFException(
          "it is truncated by at least "
              + Long.toUnsignedString(bytes - remainingBytes)
              + " bytes");
    }
    remainingBytes -= bytes;
  }
}
