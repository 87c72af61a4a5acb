// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/** Creates runnable models of any size. */
public final class PaddedModel {
  /** Field 100 of a protobuf message, with a length before its bytes. */
  private static final int UNKNOWN_FIELD_TAG = (100 << 3) | 2;

  private PaddedModel() {}

  /** Copies an ONNX model, and appends the padding as a field that ONNX does not know. */
  public static void writeOnnx(Path model, Path target, byte[] padding) throws IOException {
    try (OutputStream file = Files.newOutputStream(target)) {
      Files.copy(model, file);
      writeVarint(file, UNKNOWN_FIELD_TAG);
      writeVarint(file, padding.length);
      file.write(padding);
    }
  }

  private static void writeVarint(OutputStream out, int value) throws IOException {
    int rest = value;
    for (; rest >= 0x80; rest >>>= 7) {
      out.write(rest | 0x80);
    }
    out.write(rest);
  }

  /** Copies a TorchScript model, and adds a file of random bytes to its archive. */
  public static void write(Path model, Path target, int paddingBytes, Random random)
      throws IOException {
    long seed = random.nextLong();
    try (ZipFile in = new ZipFile(model.toFile());
        OutputStream file = new BufferedOutputStream(Files.newOutputStream(target));
        ZipOutputStream out = new ZipOutputStream(file)) {
      String root = "";
      for (ZipEntry entry : in.stream().toList()) {
        root = entry.getName().substring(0, entry.getName().indexOf('/') + 1);
        try (var content = in.getInputStream(entry)) {
          byte[] bytes = content.readAllBytes();
          add(out, entry.getName(), bytes.length, to -> to.write(bytes));
        }
      }
      add(out, root + "extra/padding", paddingBytes, to -> writeRandom(to, paddingBytes, seed));
    }
  }

  private static void writeRandom(OutputStream out, int bytes, long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    byte[] block = new byte[1 << 20];
    for (int left = bytes; left > 0; left -= block.length) {
      random.nextBytes(block);
      out.write(block, 0, Math.min(left, block.length));
    }
  }

  /** Writes the same bytes each time, so they need not fit into memory. */
  private interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  /** Adds an uncompressed entry, as TorchScript requires. */
  private static void add(ZipOutputStream out, String name, int bytes, Content content)
      throws IOException {
    CRC32 crc = new CRC32();
    content.writeTo(new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
    ZipEntry entry = new ZipEntry(name);
    entry.setMethod(ZipEntry.STORED);
    entry.setSize(bytes);
    entry.setCrc(crc.getValue());
    out.putNextEntry(entry);
    content.writeTo(out);
    out.closeEntry();
  }
}
