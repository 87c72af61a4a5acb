// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.models.support.ModelException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * Detects the format of a model's file. Inspects the first bytes and archive entry names, and
 * executes nothing. Thread-safe; blocks on disk.
 */
public final class ModelFile {
  /** The engine of ONNX files. */
  public static final String ONNX = "onnx";

  /** The engine of TorchScript files. */
  public static final String PYTORCH = "pytorch";

  private static final int HEAD_BYTES = 256;
  private static final int MAX_LISTED = 4;
  private static final String ZIP = "PK\3\4";

  /** The pickled magic number with which PyTorch began its files until release 1.6. */
  private static final String LEGACY_TORCH = "\200\2\212\nl\374";

  private static final Pattern PICKLE = Pattern.compile("\\x80[\\x02-\\x05]");

  /** The compressions of joblib: zlib, gzip, bzip2, xz and LZMA. */
  private static final Pattern COMPRESSED = Pattern.compile("x|\\x1f\\x8b|BZh|\\xfd7zXZ|]\\x00");

  private static final Pattern PICKLE_NAME = Pattern.compile("\\.(joblib|pkl|pickle|sav)\\b");

  /** As JSON or as UBJSON. */
  private static final Pattern XGBOOST =
      Pattern.compile("\\{(\\s*\"learner\"|L\\x00*\\x07learner)");

  private static final Pattern LIGHTGBM = Pattern.compile("tree\\r?\\nversion=");

  private ModelFile() {}

  /** Returns the engine for a file. Throws {@code INVALID}, naming the format, if there is none. */
  public static String engineOf(Path file) throws ModelException {
    ModelFormat format = formatOf(file);
    return switch (format) {
      case ONNX -> ONNX;
      case GGUF -> GgufOptions.ENGINE;
      case TORCHSCRIPT -> PYTORCH;
      default ->
          throw invalid(
              file, "is " + format.description() + seen(file, format) + "; " + format.remedy());
    };
  }

  /** Returns a file's format. Throws {@code INVALID} for a damaged archive or GGUF file. */
  public static ModelFormat formatOf(Path file) throws ModelException {
    String head = head(file);
    String name = String.valueOf(file.getFileName());
    if (isOnnx(head)) {
      return ModelFormat.ONNX;
    }
    if (head.startsWith("GGUF")) {
      return ModelFormat.GGUF;
    }
    if (name.endsWith(".gguf")) {
      throw invalid(
          file, "is not a GGUF file but " + describe(head) + "; download or convert it again");
    }
    return head.startsWith(ZIP) ? formatOfArchive(entries(file)) : formatOfPlainFile(name, head);
  }

  /** An ONNX file begins with its format's version, in field 1, followed by another known field. */
  private static boolean isOnnx(String head) {
    return head.length() > 2
        && head.charAt(0) == 0x08
        && head.charAt(1) > 0
        && head.charAt(1) < 64
        && List.of(0x12, 0x1a, 0x22, 0x28, 0x32, 0x3a, 0x42).contains((int) head.charAt(2));
  }

  private static ModelFormat formatOfPlainFile(String name, String head) {
    if (head.startsWith(LEGACY_TORCH)) {
      return ModelFormat.TORCH_CHECKPOINT;
    }
    // The file begins with the length of its JSON header, in eight bytes.
    if (head.startsWith("\0\0\0\0{", 4)) {
      return ModelFormat.SAFETENSORS;
    }
    if (PICKLE.matcher(head).lookingAt()
        || (COMPRESSED.matcher(head).lookingAt() && PICKLE_NAME.matcher(name).find())) {
      return ModelFormat.PICKLE;
    }
    if (XGBOOST.matcher(head).lookingAt()) {
      return ModelFormat.XGBOOST;
    }
    if (LIGHTGBM.matcher(head).lookingAt()) {
      return ModelFormat.LIGHTGBM;
    }
    return head.startsWith("\u0089HDF") || head.startsWith("TFL3", 4)
        ? ModelFormat.TENSORFLOW
        : ModelFormat.OTHER;
  }

  private static ModelFormat formatOfArchive(List<String> names) {
    if (names.contains("MAR-INF/MANIFEST.json")) {
      return ModelFormat.TORCHSERVE;
    }
    if (has(names, "data.pkl")) {
      return has(names, "constants.pkl") ? ModelFormat.TORCHSCRIPT : ModelFormat.TORCH_CHECKPOINT;
    }
    // torch.export.save: 2.1 to 2.6 write the program at the top, 2.7 and later a PT2 archive.
    if (has(names, "serialized_exported_program.json") || has(names, "archive_format")) {
      return ModelFormat.EXPORTED_PROGRAM;
    }
    return has(names, "model.weights.h5") ? ModelFormat.TENSORFLOW : ModelFormat.OTHER;
  }

  /** Returns whether the archive contains the file, at the top level or in its root folder. */
  private static boolean has(List<String> names, String wanted) {
    return names.stream()
        .anyMatch(
            name -> name.equals(wanted) || name.substring(name.indexOf('/') + 1).equals(wanted));
  }

  /** Describes the content of an unknown file. */
  private static String seen(Path file, ModelFormat format) throws ModelException {
    if (format != ModelFormat.OTHER) {
      return "";
    }
    String head = head(file);
    return head.startsWith(ZIP)
        ? " but a ZIP archive with " + entries(file).stream().limit(MAX_LISTED).toList()
        : " but " + describe(head);
  }

  private static String describe(String head) {
    String start = head.substring(0, Math.min(16, head.length())).replaceAll("[^\\x20-\\x7e]", ".");
    return head.isEmpty() ? "empty" : "a file that begins with '" + start + "'";
  }

  /** Returns the first bytes, each as one character. */
  private static String head(Path file) throws ModelException {
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      throw unreadable(file, e);
    }
  }

  private static List<String> entries(Path file) throws ModelException {
    try (ZipFile zip = new ZipFile(file.toFile())) {
      return zip.stream().map(ZipEntry::getName).toList();
    } catch (ZipException e) {
      throw invalid(
          file, "is a damaged ZIP archive (" + e.getMessage() + "); copy or export it again");
    } catch (IOException e) {
      throw unreadable(file, e);
    }
  }

  private static ModelException invalid(Path file, String denialReason) {
    return new ModelException(ModelException.Code.INVALID, file.getFileName() + " " + denialReason);
  }

  private static ModelException unreadable(Path file, IOException cause) {
    return new ModelException(
        ModelException.Code.STORAGE, "cannot read " + file + ": " + cause.getMessage(), cause);
  }
}
