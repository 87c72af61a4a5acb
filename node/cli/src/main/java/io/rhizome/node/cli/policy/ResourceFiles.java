// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The documents of a file, or of the .yaml and .yml files of a directory.
 *
 * @param skipped the files and directories that were not read, apart from hidden ones
 */
public record ResourceFiles(List<ResourceDocument> documents, List<Path> skipped) {
  public static List<ResourceDocument> read(Path fileOrDir) throws IOException {
    return read(fileOrDir, false).documents();
  }

  static ResourceFiles read(Path fileOrDir, boolean recursive) throws IOException {
    ResourceFiles found = new ResourceFiles(new ArrayList<>(), new ArrayList<>());
    if (Files.isDirectory(fileOrDir)) {
      found.addDirectory(fileOrDir, recursive);
    } else {
      found.addFile(fileOrDir);
    }
    ResourceDocument.requireDistinct(found.documents);
    if (found.documents.isEmpty()) {
      throw new ConfigException(
          fileOrDir
              + ": no resources in it"
              + found
                  .skippedDirectory()
                  .filter(any -> !recursive)
                  .map(directory -> "; --recursive also reads " + directory)
                  .orElse(""));
    }
    return found;
  }

  Optional<Path> skippedDirectory() {
    return skipped.stream().filter(Files::isDirectory).findFirst();
  }

  private void addFile(Path file) throws IOException {
    documents.addAll(ResourceYaml.parse(file.toString(), TextFiles.read(file)));
  }

  private void addDirectory(Path directory, boolean recursive) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.sorted().toList()) {
        String name = String.valueOf(entry.getFileName()).toLowerCase(Locale.ROOT);
        if (name.startsWith(".")) {
          continue; // Git, editors and macOS create these.
        }
        if (recursive && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
          addDirectory(entry, true);
        } else if (Files.isRegularFile(entry)
            && (name.endsWith(".yaml") || name.endsWith(".yml"))) {
          addFile(entry);
        } else {
          skipped.add(entry);
        }
      }
    }
  }
}
