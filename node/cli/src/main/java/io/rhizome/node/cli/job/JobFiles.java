// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.JobInput;
import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.node.cli.output.NaturalOrder;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.ConfigException;
import io.rhizome.text.NotTextException;
import io.rhizome.text.TextReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Job input with one item per file, for a model that decodes files. A file's path in the directory
 * becomes the id of the request and its result.
 *
 * @param model the target model's metadata
 * @param files the files in {@linkplain NaturalOrder natural order}, those of a directory before
 *     those below it
 */
record JobFiles(
    ModelMetadataResponse model, Path directory, List<Path> files, Consumer<String> warn)
    implements JobInput {
  /** Files that Windows creates in image directories. Other systems do not hide them. */
  private static final Set<String> HIDDEN_ON_WINDOWS = Set.of("thumbs.db", "desktop.ini");

  JobFiles {
    files = List.copyOf(files);
  }

  /** The regular files in and below a directory, without hidden ones. */
  static JobFiles in(Path directory, Supplier<ModelMetadataResponse> model, Consumer<String> warn)
      throws IOException {
    List<Path> files = new ArrayList<>();
    collect(directory, files);
    if (files.isEmpty()) {
      throw new ConfigException(directory + ": has no files, or hidden ones only");
    }
    LinkedFiles.requireInside(
        "the job's directory", files.stream().filter(Files::isSymbolicLink).toList(), directory);
    return new JobFiles(model.get(), directory, files, warn);
  }

  private static void collect(Path directory, List<Path> files) throws IOException {
    List<Path> entries = new ArrayList<>();
    try (DirectoryStream<Path> listing = Files.newDirectoryStream(directory)) {
      for (Path entry : listing) {
        if ((Files.isRegularFile(entry) || Files.isDirectory(entry)) && !isHidden(entry)) {
          entries.add(entry);
        }
      }
    }
    entries.sort(Comparator.comparing(JobFiles::name, new NaturalOrder()));
    entries.stream().filter(Files::isRegularFile).forEach(files::add);
    for (Path folder : entries.stream().filter(Files::isDirectory).toList()) {
      if (Files.isSymbolicLink(folder)) {
        throw new ConfigException(
            folder
                + ": is a link to a directory; remove the link, and submit its target as a job of its own");
      }
      collect(folder, files);
    }
  }

  private String idOf(Path file) {
    return directory.relativize(file).toString().replace(File.separatorChar, '/');
  }

  private static boolean isHidden(Path file) throws IOException {
    return Files.isHidden(file) || HIDDEN_ON_WINDOWS.contains(name(file).toLowerCase(Locale.ROOT));
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  /** Converts a text to UTF-8. A file that is not UTF-8 is sent as it is, and fails as an item. */
  private ByteString content(Path path) throws IOException {
    ByteString file = ByteString.copyFrom(Files.readAllBytes(path));
    if (model.getInputsCount() == 1 && model.getInputs(0).getName().equals(TaskOutputs.TEXT)) {
      try {
        return ByteString.copyFromUtf8(TextReader.readAll(file.newInput()));
      } catch (NotTextException e) {
        if (file.isValidUtf8()) {
          // The node would take it for a text, and give a wrong result.
          throw new ConfigException(e.messageFor(idOf(path)), e);
        }
        warn.accept("warning: " + e.messageFor(idOf(path)));
      }
    }
    return file;
  }

  @Override
  public long bytes() throws IOException {
    long bytes = 0;
    for (Path file : files) {
      bytes += Files.size(file);
    }
    return bytes;
  }

  @Override
  public Items from(int first) throws IOException {
    if (first > files.size()) {
      throw new ConfigException(
          "the directory has %d files, but %d are already uploaded: pass the original input or another --id"
              .formatted(files.size(), first));
    }
    long before = new JobFiles(model, directory, files.subList(0, first), warn).bytes();
    return new Items() {
      private int at = first;
      private long read = before;

      @Override
      public @Nullable ModelInferRequest next() throws IOException {
        if (at == files.size()) {
          return null;
        }
        Path path = files.get(at);
        ByteString file = content(path);
        at++;
        read += Files.size(path);
        return MediaRequest.of(model, List.of(file)).setId(idOf(path)).build();
      }

      @Override
      public long bytesRead() {
        return read;
      }

      @Override
      public void close() {}
    };
  }
}
