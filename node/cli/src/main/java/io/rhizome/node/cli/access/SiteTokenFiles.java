// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Keeps the tokens of {@code site add} beside the operator's key until they are spent. Policy has
 * only their public halves, and a second run of {@code site add > token} has emptied the first
 * one's output. A directory that cannot be written costs only a warning. Blocks.
 */
record SiteTokenFiles(Path operatorKey, PrintWriter err) {
  Path fileOf(String id) {
    return operatorKey.resolveSibling("site-" + id + ".token");
  }

  void save(String text) {
    try {
      DurableFiles.replacePrivate(fileOf(TokenCreateCommand.idOf(text)), text + "\n");
    } catch (IOException e) {
      err.println("warning: a second run cannot print this token again: " + ErrorText.of(e));
    }
  }

  Optional<String> read(String id) throws IOException {
    return Files.isReadable(fileOf(id))
        ? Optional.of(Files.readString(fileOf(id)).strip())
        : Optional.empty();
  }

  void delete(String id) {
    try {
      if (Files.exists(fileOf(id))) {
        Files.delete(fileOf(id));
      }
    } catch (IOException e) {
      err.println("warning: the copy of a deleted token stays: " + ErrorText.of(e));
    }
  }
}
