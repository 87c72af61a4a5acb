// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import com.google.protobuf.ByteString;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.RunBenchRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Reads the user's samples for a test under load. The end of a file's name tells its kind. */
final class BenchSamples {
  /** Leaves room in the 8 MiB that a node accepts. */
  private static final int MAX_BYTES = 7 << 20;

  private static final int MAX_SAMPLES = 10_000;

  private final RunBenchRequest.Builder request;
  private int count;
  private long bytes;

  private BenchSamples(RunBenchRequest.Builder request) {
    this.request = request;
  }

  /** Adds the first samples that fit, and warns of any others. */
  static void addTo(RunBenchRequest.Builder request, List<Path> paths, PrintWriter warnings)
      throws IOException {
    BenchSamples samples = new BenchSamples(request);
    boolean whole = true;
    for (Path file : files(paths)) {
      whole = whole && samples.add(file);
    }
    if (!paths.isEmpty() && samples.count == 0) {
      throw new ConfigException(
          "--samples: %s has no sample of at most %d MiB".formatted(paths.get(0), MAX_BYTES >> 20));
    }
    if (Stream.of(request.getTextsCount(), request.getFilesCount(), request.getBodiesCount())
        .noneMatch(ofKind -> ofKind == samples.count)) {
      throw new ConfigException(
          "--samples mixes texts, request bodies and other files; give only one kind");
    }
    if (!whole) {
      warnings.println("warning: only the first %d samples are used".formatted(samples.count));
    }
  }

  private static List<Path> files(List<Path> paths) throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path path : paths) {
      if (Files.isDirectory(path)) {
        try (Stream<Path> entries = Files.list(path)) {
          entries
              .filter(entry -> Files.isRegularFile(entry) && !nameOf(entry).startsWith("."))
              .sorted()
              .forEach(files::add);
        }
      } else if (Files.isRegularFile(path)) {
        files.add(path);
      } else {
        throw new ConfigException("--samples: %s is neither a file nor a folder".formatted(path));
      }
    }
    return files;
  }

  private static String nameOf(Path file) {
    return String.valueOf(file.getFileName()).toLowerCase(Locale.ROOT);
  }

  /** Returns false if a sample did not fit. */
  private boolean add(Path file) throws IOException {
    String name = nameOf(file);
    try {
      if (name.endsWith(".txt") || name.endsWith(".jsonl")) {
        return addLines(file, name.endsWith(".txt"));
      }
      if (!reserve(Files.size(file))) {
        return false;
      }
      if (name.endsWith(".json")) {
        request.addBodies(withoutMark(Files.readString(file)));
      } else {
        request.addFiles(ByteString.copyFrom(Files.readAllBytes(file)));
      }
      return true;
    } catch (CharacterCodingException e) {
      throw new ConfigException("--samples: %s is not UTF-8; save it in UTF-8".formatted(file), e);
    }
  }

  private boolean addLines(Path file, boolean texts) throws IOException {
    try (BufferedReader lines = Files.newBufferedReader(file)) {
      for (String read = lines.readLine(); read != null; read = lines.readLine()) {
        String line = withoutMark(read);
        if (line.isBlank()) {
          continue;
        }
        if (!reserve(ByteString.copyFromUtf8(line).size())) {
          return false;
        }
        var _ = texts ? request.addTexts(line) : request.addBodies(line);
      }
      return true;
    }
  }

  private static String withoutMark(String text) {
    return text.startsWith("\ufeff") ? text.substring(1) : text;
  }

  private boolean reserve(long size) {
    if (count == MAX_SAMPLES || bytes + size > MAX_BYTES) {
      return false;
    }
    count++;
    bytes += size;
    return true;
  }
}
