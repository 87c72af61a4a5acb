// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.ollama;

import com.google.protobuf.ByteString;
import io.rhizome.node.core.models.support.ModelException;
import io.rhizome.store.DiskReserve;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads Ollama's directory of models, because its API gives out no files. Blocks. */
record OllamaDirectory(Path models) {
  /** The line of a Modelfile that names the weights. */
  private static final Pattern FROM =
      Pattern.compile("^FROM (.+)[/\\\\]blobs[/\\\\]sha256-[0-9a-f]{64}$", Pattern.MULTILINE);

  /** Finds the directory by the Modelfile that {@code /api/show} gives for a model. */
  static Optional<OllamaDirectory> of(String modelfile) {
    Matcher from = FROM.matcher(modelfile);
    try {
      return from.find()
          ? Optional.of(new OllamaDirectory(Path.of(from.group(1))))
          : Optional.empty();
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  /** Reads a manifest, and checks that its layers can be opened. */
  OllamaManifest manifest(OllamaName name) throws IOException, ModelException {
    OllamaManifest manifest;
    try (InputStream file = Files.newInputStream(name.manifestIn(models))) {
      manifest =
          OllamaManifest.parse(ByteString.copyFrom(file.readNBytes(OllamaManifest.MAX_BYTES + 1)));
    }
    for (OllamaManifest.Layer layer : manifest.layers()) {
      FileChannel.open(path(layer)).close();
    }
    return manifest;
  }

  ByteBuffer read(OllamaManifest.Layer layer, long offset, int length) throws IOException {
    ByteBuffer data = ByteBuffer.allocate(length);
    try (FileChannel file = FileChannel.open(path(layer))) {
      while (data.hasRemaining()) {
        if (file.read(data, offset + data.position()) < 0) {
          throw new EOFException(path(layer) + " is shorter than its manifest says");
        }
      }
    }
    return data.flip();
  }

  /** Returns the room for new layers; empty if the node cannot see the directory. */
  OptionalLong spareBytes() {
    try {
      return OptionalLong.of(
          new DiskReserve(Files.getFileStore(models.resolve("blobs"))).spareBytes());
    } catch (IOException e) {
      return OptionalLong.empty();
    }
  }

  private Path path(OllamaManifest.Layer layer) {
    return models.resolve("blobs").resolve(layer.digest().replace(':', '-'));
  }

  /**
   * Returns the command that lets a user read a file that was denied to them. It opens no more than
   * the way to the models: Ollama keeps its private key beside them.
   *
   * @param passable tests whether the user may enter a directory
   */
  String grantCommand(String user, Predicate<Path> passable) {
    List<String> closed = new ArrayList<>();
    for (Path above = models.getParent(); above != null; above = above.getParent()) {
      if (!passable.test(above)) {
        closed.add(0, quote(above));
      }
    }
    return closed.isEmpty()
        ? "sudo setfacl -R -m u:%s:rX,d:u:%s:rX %s".formatted(user, user, quote(models))
        : "sudo setfacl -m u:%s:x %s".formatted(user, String.join(" ", closed));
  }

  /** Returns the remedy for a failure to read this directory. */
  String remedy(IOException failure) {
    return failure instanceof AccessDeniedException
        ? "run `%s` on that machine"
            .formatted(grantCommand(System.getProperty("user.name"), Files::isExecutable))
        : "the node must see Ollama's directory at that path, so mount it there if either runs in a container";
  }

  private static String quote(Path path) {
    String text = path.toString();
    return text.matches("[\\w./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
