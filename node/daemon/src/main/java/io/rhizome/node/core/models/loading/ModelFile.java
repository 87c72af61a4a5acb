// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.loading;

import io.rhizome.node.core.models.support.ModelException;
import io.rhizome.node.executor.GgufOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a file is TorchScript, ONNX, GGUF or an unsupported format. Inspects the first
 * bytes and archive entry names, and executes nothing. Thread-safe; blocks on disk.
 */
public final class ModelFile {
  /** The engine of ONNX files. */
  public static final String ONNX = "onnx";

  /** The engine of TorchScript files. */
  public static final String PYTORCH = "pytorch";

  private static final int HEAD_BYTES = 1 << 14;

  private ModelFile() {}

  /** Returns the engine for a file. Throws {@code INVALID}, naming the format, if there is none. */
  public static String engineOf(Path file) throws ModelException {
    try {
      byte[] head;
      try (InputStream in = Files.newInputStream(file)) {
        head = in.readNBytes(HEAD_BYTES);
      }
      if (isOnnx(head)) {
        return ONNX;
      }
      if (new String(head, StandardCharsets.ISO_8859_1).startsWith("GGUF")) {
        return GgufOptions.ENGINE;
      }
      String objection = objection(file, head);
      if (objection != null) {
        throw new ModelException(ModelException.Code.INVALID, file.getFileName() + " " + objection);
      }
      return PYTORCH;
    } catch (IOException e) {
      throw new ModelException(
          ModelException.Code.STORAGE, "cannot read " + file + ": " + e.getMessage(), e);
    }
  }

  /** An ONNX file begins with its format's version, in field 1, followed by another known field. */
  private static boolean isOnnx(byte[] head) {
    return head.length > 2
        && head[0] == 0x08
        && head[1] > 0
        && head[1] < 64
        && List.of(0x12, 0x1a, 0x22, 0x28, 0x32, 0x3a, 0x42).contains((int) head[2]);
  }

  /** Describes why the file is unsupported. Returns null for a TorchScript archive. */
  private static @Nullable String objection(Path file, byte[] head) throws IOException {
    String name = file.getFileName() + "";
    if (!new String(head, StandardCharsets.ISO_8859_1).startsWith("PK\u0003\u0004")) {
      return ConversionAdvice.of(name, head, Files.size(file));
    }
    try (ZipFile zip = new ZipFile(file.toFile())) {
      List<String> names = zip.stream().map(ZipEntry::getName).toList();
      if (has(names, "constants.pkl") && has(names, "data.pkl")) {
        return null;
      }
      return ConversionAdvice.ofArchive(name, names, pickle(zip));
    } catch (ZipException e) {
      return "is a damaged ZIP archive (" + e.getMessage() + "); copy or export it again";
    }
  }

  private static byte[] pickle(ZipFile zip) throws IOException {
    Optional<? extends ZipEntry> entry =
        zip.stream().filter(e -> has(List.of(e.getName()), "data.pkl")).findFirst();
    if (entry.isEmpty()) {
      return new byte[0];
    }
    try (InputStream in = zip.getInputStream(entry.get())) {
      return in.readNBytes(HEAD_BYTES);
    }
  }

  /** Returns whether the archive contains the file, at the top level or in its root folder. */
  static boolean has(List<String> names, String wanted) {
    return names.stream()
        .anyMatch(
            name -> name.equals(wanted) || name.substring(name.indexOf('/') + 1).equals(wanted));
  }
}
