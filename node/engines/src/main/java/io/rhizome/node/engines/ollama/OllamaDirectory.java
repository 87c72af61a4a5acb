// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.engines.probe.ModelOrigins;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads Ollama's directory of models, because its API gives out no files. Blocks. */
record OllamaDirectory(Path models) {
  /** The line of a Modelfile that names the weights. */
  private static final Pattern FROM =
      Pattern.compile("^FROM (.+)[/\\\\]blobs[/\\\\]sha256-[0-9a-f]{64}$", Pattern.MULTILINE);

  /** The most models that are asked for the directory. */
  private static final int MAX_SHOWN = 4;

  /** Asks Ollama for its directory. Only the Modelfile of a GGUF model on its own disk names it. */
  static Optional<OllamaDirectory> ask(OllamaApi api, List<JsonNode> tags)
      throws ModelException, InterruptedException {
    for (JsonNode tag :
        tags.stream()
            .filter(each -> !ModelOrigins.isMlx(each) && !each.has("remote_host"))
            .limit(MAX_SHOWN)
            .toList()) {
      Optional<OllamaDirectory> directory =
          of(OllamaApi.await(api.modelfile(tag.path("name").asText())));
      if (directory.isPresent()) {
        return directory;
      }
    }
    return Optional.empty();
  }

  /** Returns the directory that an Ollama would use with the node's account and environment. */
  static OllamaDirectory ofThisUser(Map<String, String> environment) {
    Path home =
        pathIn(environment, HostSystem.WINDOWS ? "USERPROFILE" : "HOME")
            .orElse(Path.of(System.getProperty("user.home")));
    return new OllamaDirectory(
        pathIn(environment, "OLLAMA_MODELS").orElse(home.resolve(".ollama/models")));
  }

  private static Optional<Path> pathIn(Map<String, String> environment, String variable) {
    String text = environment.getOrDefault(variable, "").replace("\"", "").strip();
    try {
      return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  /** Tests whether a listed model lies here, and so whether this is that Ollama's directory. */
  boolean holdsOneOf(List<JsonNode> tags) {
    return tags.stream().limit(MAX_SHOWN).anyMatch(this::holds);
  }

  private boolean holds(JsonNode tag) {
    Optional<Digest> id = OllamaApi.idOf(tag);
    try {
      return id.isPresent()
          && manifest(OllamaName.parse(tag.path("name").asText()), id.get()).isPresent();
    } catch (IOException | ModelException e) {
      return false;
    }
  }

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

  /**
   * Reads the manifest with an ID, and checks that its layers can be opened. Since 0.40, Ollama
   * stores a manifest as a blob. The file under the model's name is then missing, or is another
   * manifest for a downgrade. Models of earlier releases stay under their names.
   *
   * @return empty if the directory has that manifest in neither place
   * @throws ModelException if the manifest has an unknown form
   */
  Optional<OllamaManifest> manifest(OllamaName name, Digest id) throws IOException, ModelException {
    var _ = Files.readAttributes(models, BasicFileAttributes.class);
    Optional<ByteString> bytes =
        readIfIs(id, () -> models.resolve("blobs").resolve("sha256-" + id));
    if (bytes.isEmpty()) {
      bytes = readIfIs(id, () -> name.manifestIn(models));
    }
    if (bytes.isEmpty()) {
      return Optional.empty();
    }
    OllamaManifest manifest = OllamaManifest.parse(bytes.get());
    for (OllamaManifest.Layer layer : manifest.layers()) {
      FileChannel.open(path(layer)).close();
    }
    return Optional.of(manifest);
  }

  /** Reads a file if it has this digest. On Windows, a name with a port has no path. */
  private static Optional<ByteString> readIfIs(Digest id, Supplier<Path> path) throws IOException {
    try (InputStream file = Files.newInputStream(path.get())) {
      byte[] bytes = file.readNBytes(OllamaManifest.MAX_BYTES);
      return Digest.sha256(bytes).equals(id)
          ? Optional.of(ByteString.copyFrom(bytes))
          : Optional.empty();
    } catch (NoSuchFileException | InvalidPathException e) {
      return Optional.empty();
    }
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
