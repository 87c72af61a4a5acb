// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.node.cli.convert.Converter;
import io.rhizome.node.cli.convert.Original;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.text.ConfigException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for models that are converted before the push. */
final class ConversionOptions {
  @Option(
      names = "--trust-code",
      description =
          "Let a conversion run the model's code: a pickle, a .pt2 file, or a repository's own Python.")
  boolean trustCode;

  @Option(
      names = "--python",
      paramLabel = "PROGRAM",
      description =
          "The Python that converts (default: python3 if it has the packages, or else a cached environment).")
  String python = "";

  @Option(
      names = "--samples",
      paramLabel = "FILE",
      description =
          "Your own inputs, which join a conversion's check: a text on each line, a folder of images or recordings, or a table's rows as CSV.")
  @Nullable Path samples;

  /** Fails before a long download or conversion if the options cannot work. */
  void validate() {
    if (samples != null && !Files.isReadable(samples)) {
      throw new ConfigException("--samples " + samples + ": no such file, or not readable");
    }
  }

  /** Returns if the model is only data or the user agrees to run its code. Asks in a terminal. */
  void requireConsent(Original original) {
    if (original.code().isEmpty() || trustCode) {
      return;
    }
    String risk =
        "%s is %s, so converting it runs its author's code on this machine"
            .formatted(original.path().getFileName(), original.code());
    if (!Terminal.confirms(risk + ". Go on?")) {
      throw new ConfigException(risk + "; if you trust the author, pass --trust-code");
    }
  }

  Converter converter(PrintWriter err) {
    String cache = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path root =
        cache.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(cache);
    return new Converter(root.resolve("rhizome"), python, trustCode, samples, err::println);
  }
}
