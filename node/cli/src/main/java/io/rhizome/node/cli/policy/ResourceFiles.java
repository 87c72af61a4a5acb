// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.core.resources.ResourceDocument;
import io.rhizome.node.core.resources.ResourceYaml;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Reads the documents of a file, or of every .yaml and .yml file of a directory. */
public final class ResourceFiles {
  private ResourceFiles() {}

  public static List<ResourceDocument> read(Path fileOrDir) throws IOException {
    List<ResourceDocument> documents = new ArrayList<>();
    for (Path file : files(fileOrDir)) {
      documents.addAll(ResourceYaml.parse(file.toString(), TextFiles.read(file)));
    }
    ResourceDocument.requireDistinct(documents);
    if (documents.isEmpty()) {
      throw new ConfigException(fileOrDir + ": no resources in it");
    }
    return documents;
  }

  private static List<Path> files(Path fileOrDir) throws IOException {
    if (!Files.isDirectory(fileOrDir)) {
      return List.of(fileOrDir);
    }
    try (Stream<Path> entries = Files.list(fileOrDir)) {
      return entries.filter(ResourceFiles::isYaml).sorted().toList();
    }
  }

  /** Excludes hidden files, which editors and macOS create. */
  private static boolean isYaml(Path file) {
    String name = String.valueOf(file.getFileName()).toLowerCase(Locale.ROOT);
    return Files.isRegularFile(file)
        && !name.startsWith(".")
        && (name.endsWith(".yaml") || name.endsWith(".yml"));
  }
}
